-- A small security master. Customers trade listings; statements belong to their issuers.
CREATE TABLE exchange (
    id       integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    mic      text NOT NULL UNIQUE,
    timezone text NOT NULL -- decides the trading day of a quote
);

CREATE TABLE sector (
    id   integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    name text NOT NULL UNIQUE
);

CREATE TABLE issuer (
    id              integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    name            text NOT NULL,
    sector_id       integer NOT NULL REFERENCES sector,
    fiscal_year_end smallint NOT NULL DEFAULT 12 -- a month; it tells which quarter a statement covers
);

CREATE TABLE listing (
    id          integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    issuer_id   integer NOT NULL REFERENCES issuer,
    exchange_id integer NOT NULL REFERENCES exchange,
    ticker      text NOT NULL,
    deleted_at  timestamptz,
    UNIQUE (exchange_id, ticker)
);

-- A row covers one quarter. A restatement is another row with a later filed_at.
CREATE TABLE financial_statement (
    issuer_id  integer REFERENCES issuer,
    period_end date,
    filed_at   date,
    revenue    numeric,
    net_income numeric,
    shares     bigint,
    PRIMARY KEY (issuer_id, period_end, filed_at)
);

-- A bar is added after the close, and is not adjusted for later splits.
CREATE TABLE daily_bar (
    listing_id integer REFERENCES listing,
    trade_date date,
    close      numeric(12, 2) NOT NULL,
    volume     bigint,
    PRIMARY KEY (listing_id, trade_date)
);

-- Each trade overwrites the row of its listing.
CREATE TABLE latest_quote (
    listing_id integer PRIMARY KEY REFERENCES listing,
    last       numeric(12, 2) NOT NULL,
    quoted_at  timestamptz NOT NULL
);

CREATE TABLE stock_split (
    listing_id integer REFERENCES listing,
    ex_date    date,
    ratio      numeric NOT NULL, -- new shares for each old share
    PRIMARY KEY (listing_id, ex_date)
);

-- A fictional market: 48 listings, twelve quarters of statements, a year of bars, and today's quotes.

SET timezone = 'America/New_York';
INSERT INTO exchange (mic, timezone) VALUES ('XNYS', 'America/New_York'), ('XNAS', 'America/New_York');
INSERT INTO sector (name) VALUES ('Technology'), ('Health care'), ('Financials'), ('Industrials'), ('Consumer'), ('Energy');

INSERT INTO issuer (name, sector_id)
SELECT place || ' ' || trade, sector_id
FROM unnest('{Ambrel, Corvane, Dravick, Elskar, Halvorra, Jorvane, Neskar, Tarvel}'::text[]) AS place,
     unnest('{Software, Pharma, Bank, Rail, Foods, Solar}'::text[]) WITH ORDINALITY AS trades (trade, sector_id)
ORDER BY place, sector_id;

INSERT INTO listing (issuer_id, exchange_id, ticker)
SELECT id, 1 + id % 2, upper(left(name, 3)) || sector_id FROM issuer ORDER BY id;

INSERT INTO financial_statement
SELECT id, period_end, period_end + 25 + id % 20, round(revenue), round(revenue * (id * 7 % 19 - 1) / 100), size * 1e7
FROM issuer, generate_series(0, 11) AS back,
     LATERAL (SELECT (date_trunc('quarter', current_date - 45) - back * interval '3 months')::date - 1 AS period_end,
                     2 + id * 11 % 37 AS size) AS quarter,
     LATERAL (SELECT size * 1e8 * (1.01 - id % 7 / 100.0) ^ back AS revenue) AS sales;

INSERT INTO daily_bar
SELECT id, current_date - back, (30 + id * 13 % 47) * (1 + sin(id + back / 40.0) / 8 + sin(id * back) / 90),
       1e5 * (3 + (id + back) * 17 % 23)
FROM listing, generate_series(1, 365) AS back;

INSERT INTO latest_quote SELECT id, (30 + id * 13 % 47) * (1 + sin(id) / 8), now() FROM listing;

-- One listing splits today, which must change neither its P/E nor its return.
INSERT INTO stock_split VALUES (8, current_date, 2);
UPDATE latest_quote SET last = last / 2 WHERE listing_id = 8;
