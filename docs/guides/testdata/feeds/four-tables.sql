-- The four tables of docs/guides/feed-a-database.md, filled with a fictional market. In an empty database, run:
--   bin/kamaitachi generate -realistic market -subjects 100 -days 400
--   psql DATABASE -f docs/guides/testdata/feeds/four-tables.sql
\set ON_ERROR_STOP on

CREATE TABLE companies (
    id              integer PRIMARY KEY,
    ticker          text NOT NULL UNIQUE,
    name            text NOT NULL,
    sector          text,
    fiscal_year_end smallint -- a month
);

CREATE TABLE prices (
    company_id integer REFERENCES companies,
    trade_date date,
    close      numeric NOT NULL, -- not adjusted for later splits
    volume     bigint,
    PRIMARY KEY (company_id, trade_date)
);

CREATE TABLE splits (
    company_id integer REFERENCES companies,
    ex_date    date,
    ratio      numeric NOT NULL, -- new shares for each old share
    PRIMARY KEY (company_id, ex_date)
);

-- Revenue, net income and EPS cover the fiscal year to date. A restatement is another row with a later filed_at.
CREATE TABLE statements (
    company_id integer REFERENCES companies,
    period_end date,
    filed_at   date,
    revenue    numeric,
    net_income numeric,
    eps        numeric,
    shares     numeric,
    PRIMARY KEY (company_id, period_end, filed_at)
);

CREATE TEMP TABLE attributes (subject text, effective date, topic text, name text, listed date, fiscal_year_end smallint,
                              city text, currency text, sector text, industry text);
CREATE TEMP TABLE finance (subject text, period_end date, filed_at date, period text, year integer,
                           revenue numeric, net_income numeric, eps numeric, shares numeric, equity numeric, assets numeric);
CREATE TEMP TABLE px (subject text, day date, open numeric, high numeric, low numeric, close numeric, volume bigint, split numeric, dividend numeric);
\copy attributes FROM 'market/companies.csv' CSV HEADER
\copy finance FROM 'market/finance.csv' CSV HEADER
\copy px FROM 'market/px.csv' CSV HEADER

-- The generator's us:S00007 becomes company 7, with the ticker S00007.
CREATE TEMP TABLE stock AS
SELECT substr(subject, 5)::integer AS id, * FROM attributes WHERE city IN ('New York', 'Frankfurt', 'Shanghai') AND subject ~ ':S[0-9]+$';

INSERT INTO companies SELECT id, substr(subject, 4), name, sector, fiscal_year_end FROM stock;
INSERT INTO prices SELECT id, day, close, volume FROM px JOIN stock USING (subject);
INSERT INTO splits SELECT id, day, split FROM px JOIN stock USING (subject) WHERE split IS NOT NULL;
INSERT INTO statements SELECT id, period_end, filed_at, revenue, net_income, eps, shares FROM finance JOIN stock USING (subject);
ANALYZE companies, prices, splits, statements;
