-- No table needs a join, so all are replicated, and a change of tickers is ordered with the prices.
CREATE TABLE companies (id integer PRIMARY KEY, ticker text NOT NULL UNIQUE, name text NOT NULL, sector text NOT NULL,
    fiscal_year_end smallint NOT NULL DEFAULT 12);
CREATE TABLE filings (company_id integer REFERENCES companies, period_end date, filed_at date, revenue numeric, net_income numeric, shares bigint,
    PRIMARY KEY (company_id, period_end, filed_at));
CREATE TABLE prices (company_id integer REFERENCES companies, day date, close numeric(12, 2) NOT NULL, volume bigint, PRIMARY KEY (company_id, day));

INSERT INTO companies SELECT id, 'T' || id, 'Company ' || id, 'Sector ' || id % 6 FROM generate_series(1, 48) AS id;
INSERT INTO filings
SELECT id, period_end, period_end + 25 + id % 20, id * 1000 + back, id * 100 + back, id * 10
FROM companies, generate_series(0, 11) AS back,
     LATERAL (SELECT (date_trunc('quarter', current_date - 45) - back * interval '3 months')::date - 1 AS period_end) AS quarter;
INSERT INTO prices SELECT id, current_date, 0, id FROM companies;
