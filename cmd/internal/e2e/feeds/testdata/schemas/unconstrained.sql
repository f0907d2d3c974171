-- MySQL and MariaDB: plural names, natural and binary keys, flags for soft deletes, and no foreign key.
CREATE TABLE sectors (sector_id int PRIMARY KEY, sector_name varchar(60));
CREATE TABLE companies (id binary(16) PRIMARY KEY, name varchar(80), sector_id int, blurb varchar(200), is_deleted tinyint(1) NOT NULL DEFAULT 0);
CREATE TABLE stocks (symbol varchar(9) PRIMARY KEY, company_id binary(16), ccy char(3), tz varchar(40), shares bigint, del_flag char(1));
CREATE TABLE eod_prices (symbol varchar(9), `date` date, close_px decimal(12, 4), vol bigint, PRIMARY KEY (symbol, `date`));
CREATE TABLE live_quotes (symbol varchar(9) PRIMARY KEY, price decimal(12, 4), volume bigint, ts datetime NOT NULL);
CREATE TABLE fundamentals (id serial, company_id binary(16), period_end date, freq enum('Q', 'A'), published_on date, `key` varchar(20), `value` double);
CREATE TABLE corp_actions (id serial, symbol varchar(9), `type` varchar(9), ex_date date, `value` double);
CREATE TABLE fx_rates (base_ccy char(3), quote_ccy char(3), as_of date, rate double, PRIMARY KEY (base_ccy, quote_ccy, as_of));
CREATE TABLE indices (index_id int PRIMARY KEY, code varchar(9) UNIQUE);
CREATE TABLE constituents (index_id int, symbol varchar(9), added_on date, removed_on date, weight double);
CREATE TABLE holdings (customer_id int, symbol varchar(9), day date, quantity int);

INSERT INTO sectors VALUES (1, 'Materials');
INSERT INTO companies VALUES (unhex(repeat('a1', 16)), 'Alder', 1, 'Grows trees', 0), (unhex(repeat('b2', 16)), 'Birch', NULL, NULL, 0),
  (unhex(repeat('c3', 16)), 'Cedar', 1, NULL, 1);
INSERT INTO stocks SELECT upper(left(name, 3)), id, if(name = 'Alder', 'CAD', 'USD'), 'America/Toronto', ascii(name), 'N' FROM companies;
INSERT INTO eod_prices SELECT symbol, utc_date() - INTERVAL 3 DAY, shares, 1 FROM stocks;
INSERT INTO eod_prices SELECT symbol, utc_date() - INTERVAL 4 DAY, 1, 1 FROM stocks;
INSERT INTO live_quotes SELECT symbol, 80, 5, utc_timestamp() FROM stocks;
INSERT INTO fundamentals SELECT NULL, id, '2023-12-31', 'A', '2024-02-10', 'eps', ascii(name) - 60 FROM companies;
INSERT INTO fundamentals SELECT NULL, id, '2023-12-31', 'A', '2024-02-10', 'revenue', 900 FROM companies;
INSERT INTO corp_actions VALUES (1, 'ALD', 'DIV', utc_date() - INTERVAL 9 DAY, 1.5), (2, 'ALD', 'SPLIT', utc_date() - INTERVAL 9 DAY, 2);
INSERT INTO fx_rates VALUES ('CAD', 'USD', utc_date() - INTERVAL 1 DAY, 0.8), ('CAD', 'EUR', utc_date() - INTERVAL 1 DAY, 0.7),
  ('EUR', 'USD', utc_date() - INTERVAL 1 DAY, 1.1), ('USD', 'USD', utc_date() - INTERVAL 1 DAY, 1);
INSERT INTO indices VALUES (1, 'BIG');
INSERT INTO constituents VALUES (1, 'ALD', '2020-01-01', '9999-12-31', 0.5), (1, 'BIR', '2020-01-01', '2022-01-01', 0.5);
INSERT INTO holdings VALUES (7, 'ALD', '2024-01-02', 10);

CREATE VIEW figures AS
SELECT s.symbol AS subject, name, price / f.value AS pe, price * shares * rate AS cap, 1e0 * price / close_px - 1 AS today,
  (SELECT coalesce(sum(a.value), 0) FROM corp_actions a WHERE a.symbol = s.symbol AND a.type = 'DIV') / price AS yield
FROM stocks s JOIN companies c ON c.id = s.company_id JOIN live_quotes USING (symbol) JOIN eod_prices p USING (symbol)
JOIN fundamentals f ON f.company_id = c.id AND f.key = 'eps' JOIN fx_rates ON base_ccy = ccy AND quote_ccy = 'USD'
WHERE NOT is_deleted AND del_flag = 'N' AND p.date = (SELECT max(e.date) FROM eod_prices e);
