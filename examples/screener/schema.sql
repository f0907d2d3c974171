CREATE TABLE companies (
    id     integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    ticker text NOT NULL UNIQUE,
    name   text NOT NULL,
    sector text NOT NULL,
    fiscal_year_end smallint NOT NULL DEFAULT 12 -- a month; it tells which quarter a filing covers
);

-- A row covers one quarter. A restatement is another row with a later filed_at.
CREATE TABLE filings (
    company_id integer REFERENCES companies,
    period_end date,
    filed_at   date,
    revenue    numeric,
    net_income numeric,
    shares     bigint,
    PRIMARY KEY (company_id, period_end, filed_at)
);

-- Each trade updates the row of its day.
CREATE TABLE prices (
    company_id integer REFERENCES companies,
    day        date,
    close      numeric(12, 2) NOT NULL,
    volume     bigint,
    PRIMARY KEY (company_id, day)
);

-- A fictional market: 48 companies, twelve quarters of filings, and a year of prices.

INSERT INTO companies (ticker, name, sector)
SELECT upper(left(place, 3)) || n, place || ' ' || trade, sector
FROM unnest('{Ambrel, Corvane, Dravick, Elskar, Halvorra, Jorvane, Neskar, Tarvel}'::text[]) AS place,
     (VALUES (1, 'Software', 'Technology'), (2, 'Pharma', 'Health care'), (3, 'Bank', 'Financials'),
             (4, 'Rail', 'Industrials'), (5, 'Foods', 'Consumer'), (6, 'Solar', 'Energy')) AS trades (n, trade, sector)
ORDER BY 1;

INSERT INTO filings
SELECT id, period_end, period_end + 25 + id % 20, round(revenue), round(revenue * (id * 7 % 19 - 1) / 100), size * 1e7
FROM companies, generate_series(0, 11) AS back,
     LATERAL (SELECT (date_trunc('quarter', current_date - 45) - back * interval '3 months')::date - 1 AS period_end,
                     2 + id * 11 % 37 AS size) AS quarter,
     LATERAL (SELECT size * 1e8 * (1.01 - id % 7 / 100.0) ^ back AS revenue) AS sales;

INSERT INTO prices
SELECT id, current_date - back, (30 + id * 13 % 47) * (1 + sin(id + back / 40.0) / 8 + sin(id * back) / 90),
       1e5 * (3 + (id + back) * 17 % 23)
FROM companies, generate_series(0, 365) AS back;
