-- A financial news portal on MySQL: prefixed tables, camel case, no foreign keys, surrogate keys
-- beside the symbol, Unix times, and rates as units for one dollar. The rows are invented.
CREATE TABLE tblSector (sectorID smallint PRIMARY KEY, sectorName varchar(60) NOT NULL);
CREATE TABLE tblStock (stockID int unsigned AUTO_INCREMENT PRIMARY KEY, symbol varchar(12) NOT NULL UNIQUE, companyName varchar(100) NOT NULL,
  sectorID smallint, market enum('NYSE', 'TSX', 'BIVA') NOT NULL, currencyCode char(3) NOT NULL, notes text, isActive tinyint(1) NOT NULL DEFAULT 1,
  delFlag char(1) NOT NULL DEFAULT 'N', lastModified timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP);
CREATE TABLE tblPriceHistory (id bigint AUTO_INCREMENT PRIMARY KEY, stockID int unsigned NOT NULL, priceDate date NOT NULL, openPrice decimal(12,4),
  highPrice decimal(12,4), lowPrice decimal(12,4), closePrice decimal(12,4) NOT NULL, volume bigint, UNIQUE (stockID, priceDate));
CREATE TABLE tblRealtime (stockID int unsigned PRIMARY KEY, lastPrice decimal(12,4) NOT NULL, prevClose decimal(12,4), dayHigh decimal(12,4),
  dayLow decimal(12,4), volume bigint, tradeTime int unsigned NOT NULL);
CREATE TABLE tblEarnings (id int AUTO_INCREMENT PRIMARY KEY, symbol varchar(12) NOT NULL, fiscalYear year NOT NULL, fiscalQtr tinyint NOT NULL,
  qtrEndDate date NOT NULL, reportDate date NOT NULL, revenue decimal(18,2), netIncome decimal(18,2), EPS decimal(10,4), sharesOut bigint,
  delFlag char(1) NOT NULL DEFAULT 'N', UNIQUE (symbol, fiscalYear, fiscalQtr));
CREATE TABLE tblDividend (id int AUTO_INCREMENT PRIMARY KEY, stockID int unsigned NOT NULL, exDate date NOT NULL, payDate date,
  divType enum('regular', 'special') NOT NULL, amount decimal(10,4) NOT NULL, KEY (stockID));
CREATE TABLE tblForex (currencyCode char(3), rateDate date, perUSD decimal(14,6) NOT NULL, PRIMARY KEY (currencyCode, rateDate));
CREATE TABLE tblIndexStock (indexCode varchar(10), stockID int unsigned, PRIMARY KEY (indexCode, stockID));
CREATE TABLE tblMember (memberID int AUTO_INCREMENT PRIMARY KEY, nickname varchar(30) NOT NULL UNIQUE, pwdHash char(60) NOT NULL);
CREATE TABLE tblFavorite (memberID int, stockID int unsigned, PRIMARY KEY (memberID, stockID));
CREATE TABLE tblStockPick (id int AUTO_INCREMENT PRIMARY KEY, memberID int NOT NULL, stockID int unsigned NOT NULL, pickDate date NOT NULL,
  targetPrice decimal(12,4) NOT NULL);

CREATE TEMPORARY TABLE seed (n int);
INSERT INTO seed VALUES (0), (1), (2), (3), (4), (5), (6), (7);
INSERT INTO tblSector VALUES (1, 'Energy'), (2, 'Retail'), (3, 'Media & Telecom');
INSERT INTO tblStock (symbol, companyName, sectorID, market, currencyCode, notes, isActive, delFlag) VALUES
  ('HRKO', 'Harko Oil', 1, 'NYSE', 'USD', 'Ask the desk about the logo', 1, 'N'), ('JUNP', 'Junip Stores', 2, 'NYSE', 'USD', NULL, 1, 'N'),
  ('KLD.TO', 'Kelda Gas', 1, 'TSX', 'CAD', NULL, 1, 'N'), ('LUMA.MX', 'Lumara Medios', 3, 'BIVA', 'MXN', NULL, 1, 'N'),
  ('MOSS', 'Mossway', 2, 'NYSE', 'USD', 'Delisted', 0, 'N'), ('TEST', 'Test entry', NULL, 'NYSE', 'USD', NULL, 1, 'Y');
INSERT INTO tblPriceHistory (stockID, priceDate, openPrice, highPrice, lowPrice, closePrice, volume)
SELECT stockID, UTC_DATE() - INTERVAL n + 1 DAY, stockID * 10 + n, stockID * 10 + n + 2, stockID * 10 + n - 1, stockID * 10 + n + 0.5, 900 + n FROM tblStock, seed;
INSERT INTO tblRealtime SELECT stockID, stockID * 11, stockID * 10 + 0.5, stockID * 12, stockID * 9, 300, UNIX_TIMESTAMP() FROM tblStock;
INSERT INTO tblEarnings (symbol, fiscalYear, fiscalQtr, qtrEndDate, reportDate, revenue, netIncome, EPS, sharesOut)
SELECT symbol, YEAR(e), QUARTER(e), e, e + INTERVAL 30 DAY, stockID * 1e7, stockID * 1e6, stockID / 4 + n / 10, stockID * 1e6 - n * 1000
FROM tblStock, (SELECT n, MAKEDATE(YEAR(d), 1) + INTERVAL QUARTER(d) - 1 - n QUARTER - INTERVAL 1 DAY AS e FROM seed, (SELECT UTC_DATE() - INTERVAL 40 DAY AS d) a) b;
INSERT INTO tblDividend (stockID, exDate, payDate, divType, amount)
SELECT stockID, UTC_DATE() - INTERVAL 30 + n * 91 DAY, UTC_DATE() - INTERVAL 20 + n * 91 DAY, 'regular', stockID / 10 FROM tblStock, seed WHERE stockID <> 2;
INSERT INTO tblDividend (stockID, exDate, divType, amount) VALUES (1, UTC_DATE() - INTERVAL 30 DAY, 'special', 1);
INSERT INTO tblForex SELECT c, UTC_DATE() - INTERVAL n + 1 DAY, r + n / 100 FROM (SELECT 'CAD' AS c, 1.35 AS r UNION SELECT 'MXN', 18) a, seed;
INSERT INTO tblIndexStock VALUES ('NA50', 1), ('NA50', 2), ('NA50', 3), ('OIL10', 1), ('OIL10', 3);
INSERT INTO tblMember (nickname, pwdHash) VALUES ('bull', 'x'), ('bear', 'x');
INSERT INTO tblFavorite VALUES (1, 1), (1, 2), (2, 1);
INSERT INTO tblStockPick (memberID, stockID, pickDate, targetPrice) VALUES (1, 1, '2024-03-01', 20), (2, 3, '2024-03-04', 25);

CREATE VIEW figures AS
WITH quotes AS (SELECT stockID, DATE('1970-01-01' + INTERVAL tradeTime SECOND) AS priceDate, lastPrice FROM tblRealtime),
prices AS (SELECT stockID, closePrice, ROW_NUMBER() OVER (PARTITION BY stockID ORDER BY priceDate DESC) AS n FROM (
  SELECT stockID, priceDate, closePrice FROM tblPriceHistory
  UNION ALL
  SELECT * FROM quotes q WHERE NOT EXISTS (SELECT 1 FROM tblPriceHistory h WHERE h.stockID = q.stockID AND h.priceDate >= q.priceDate)) a),
quarters AS (SELECT symbol, EPS, sharesOut, ROW_NUMBER() OVER (PARTITION BY symbol ORDER BY qtrEndDate DESC) AS n FROM tblEarnings WHERE delFlag = 'N')
SELECT s.symbol AS subject,
  1e0 * p.closePrice / (SELECT SUM(EPS) FROM quarters q WHERE q.symbol = s.symbol AND q.n <= 4) AS pe,
  1e0 * p.closePrice * (SELECT sharesOut FROM quarters q WHERE q.symbol = s.symbol AND q.n = 1)
    / IF(s.currencyCode = 'USD', 1, (SELECT perUSD FROM tblForex f WHERE f.currencyCode = s.currencyCode ORDER BY rateDate DESC LIMIT 1)) AS value_usd,
  1e0 * p.closePrice / y.closePrice - 1 AS day_change,
  1e0 * (SELECT SUM(amount) FROM tblDividend d WHERE d.stockID = s.stockID AND exDate > UTC_DATE() - INTERVAL 365 DAY AND exDate <= UTC_DATE()) / p.closePrice AS dividend_yield
FROM tblStock s LEFT JOIN prices p ON p.stockID = s.stockID AND p.n = 1 LEFT JOIN prices y ON y.stockID = s.stockID AND y.n = 2
WHERE s.delFlag = 'N';
