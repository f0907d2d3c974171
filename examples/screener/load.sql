-- Fills the empty tables of schema.sql with the files that this command has written to ./market:
--   kamaitachi generate -realistic market -subjects 300 -days 520
\set ON_ERROR_STOP on
BEGIN;

CREATE TEMP TABLE companies (subject text, effective date, topic text, name text, listed date, fiscal_year_end smallint,
                             city text, currency text, sector text, industry text, status text);
CREATE TEMP TABLE finance (subject text, period_end date, filed_at date, period text, year integer,
                           revenue numeric, net_income numeric, eps numeric, shares numeric, equity numeric, assets numeric);
CREATE TEMP TABLE px (subject text, day date, open numeric, high numeric, low numeric, close numeric, volume bigint, split numeric, dividend numeric);
CREATE TEMP TABLE fx (subject text, day date, usd numeric);
\copy companies FROM 'market/companies.csv' CSV HEADER
\copy finance FROM 'market/finance.csv' CSV HEADER
\copy px FROM 'market/px.csv' CSV HEADER
\copy fx FROM 'market/fx.csv' CSV HEADER

-- The generator's us:S00007 becomes issuer 7 and listing 7, with the ticker S00007 at XNYS.
CREATE TEMP TABLE stock AS
SELECT substr(subject, 5)::integer AS id, *, max(last_day) OVER (PARTITION BY mic) AS exchange_day,
       subject IN (SELECT subject FROM companies WHERE topic = 'delisted') AS delisted
FROM companies
JOIN (VALUES ('New York', 'XNYS', 'America/New_York'), ('Frankfurt', 'XETR', 'Europe/Berlin'), ('Shanghai', 'XSHG', 'Asia/Shanghai'))
     AS place (city, mic, timezone) USING (city)
JOIN (SELECT subject, max(day) AS last_day FROM px GROUP BY subject) AS traded USING (subject);

INSERT INTO exchange (mic, timezone) SELECT DISTINCT mic, timezone FROM stock ORDER BY mic;
INSERT INTO sector (name) SELECT DISTINCT sector FROM stock ORDER BY sector;

-- The generator has no calendar of earnings, so the dates are spread over the next quarter's weekdays.
INSERT INTO issuer
SELECT stock.id, stock.name, sector.id, fiscal_year_end,
       CASE WHEN NOT delisted THEN date_trunc('week', exchange_day)::date + 7 * (2 + stock.id % 8) + stock.id % 5 END
FROM stock JOIN sector ON sector.name = stock.sector ORDER BY stock.id;

INSERT INTO listing
SELECT stock.id, stock.id, exchange.id, substr(subject, 4), substr(currency, 4),
       CASE WHEN delisted THEN 'delisted' WHEN last_day < exchange_day THEN 'halted' ELSE 'listed' END
FROM stock JOIN exchange USING (mic) ORDER BY stock.id;

SELECT setval('issuer_id_seq', max(id)) AS issuers, setval('listing_id_seq', max(id)) AS listings FROM stock;

INSERT INTO financial_statement
SELECT id, period_end, filed_at, revenue, net_income, eps, shares, equity, assets FROM finance JOIN stock USING (subject);

-- The last day is still being traded: it has quotes, and no bars yet.
INSERT INTO daily_bar SELECT id, day, close, volume, dividend FROM px JOIN stock USING (subject) WHERE day < exchange_day ORDER BY id, day;
INSERT INTO latest_quote
SELECT id, close, volume, (day + time '11:00') AT TIME ZONE timezone FROM px JOIN stock USING (subject) WHERE day = last_day;

INSERT INTO stock_split SELECT id, day, split FROM px JOIN stock USING (subject) WHERE split IS NOT NULL;
INSERT INTO fx_rate SELECT substr(subject, 4), day, usd FROM fx;

COMMIT;
ANALYZE exchange, sector, issuer, listing, financial_statement, daily_bar, latest_quote, stock_split, fx_rate;
