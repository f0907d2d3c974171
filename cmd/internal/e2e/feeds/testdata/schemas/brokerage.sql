-- PostgreSQL: a normalized security master with invented rows.
CREATE TABLE currency (code char(3) PRIMARY KEY, name text NOT NULL);
CREATE TABLE fx_rate (currency char(3) REFERENCES currency, rate_date date, usd numeric NOT NULL, PRIMARY KEY (currency, rate_date));
CREATE TABLE exchange (id serial PRIMARY KEY, mic char(4) NOT NULL UNIQUE, name text NOT NULL, timezone text NOT NULL);
CREATE TABLE sector (id serial PRIMARY KEY, name text NOT NULL UNIQUE);
CREATE TABLE industry (id serial PRIMARY KEY, sector_id int NOT NULL REFERENCES sector, name text NOT NULL UNIQUE);
CREATE TABLE issuer (id serial PRIMARY KEY, legal_name text NOT NULL, industry_id int REFERENCES industry, description text,
  deleted_at timestamptz);
CREATE TABLE security (id serial PRIMARY KEY, issuer_id int NOT NULL REFERENCES issuer, shares_outstanding bigint, deleted_at timestamptz);
CREATE TABLE listing (id serial PRIMARY KEY, security_id int NOT NULL REFERENCES security, exchange_id int NOT NULL REFERENCES exchange,
  ticker text NOT NULL, currency char(3) NOT NULL REFERENCES currency, listed_on date, delisted_on date, deleted_at timestamptz);
CREATE UNIQUE INDEX ON listing (exchange_id, ticker) WHERE deleted_at IS NULL AND delisted_on IS NULL;
CREATE TYPE fiscal_period AS ENUM ('Q1', 'Q2', 'Q3', 'FY');
CREATE TABLE financial_statement (id serial PRIMARY KEY, issuer_id int NOT NULL REFERENCES issuer, period_end date NOT NULL,
  fiscal_period fiscal_period NOT NULL, revision smallint NOT NULL DEFAULT 1, filed_at timestamptz NOT NULL,
  currency char(3) NOT NULL DEFAULT 'USD' REFERENCES currency, eps_diluted numeric, deleted_at timestamptz,
  UNIQUE (issuer_id, period_end, fiscal_period, revision));
CREATE TABLE daily_bar (listing_id int REFERENCES listing, trade_date date, close numeric NOT NULL, volume bigint,
  PRIMARY KEY (listing_id, trade_date));
CREATE TABLE latest_quote (listing_id int PRIMARY KEY REFERENCES listing, last numeric NOT NULL, bid numeric, day_volume bigint,
  quoted_at timestamptz NOT NULL);
CREATE TYPE action_kind AS ENUM ('split', 'cash_dividend', 'special_dividend');
CREATE TABLE corporate_action (id serial PRIMARY KEY, security_id int NOT NULL REFERENCES security, kind action_kind NOT NULL,
  ex_date date NOT NULL, pay_date date, ratio_new int, ratio_old int, cash_amount numeric, deleted_at timestamptz);
CREATE TABLE market_index (id serial PRIMARY KEY, code text NOT NULL UNIQUE, name text NOT NULL);
CREATE TABLE index_member (index_id int REFERENCES market_index, listing_id int REFERENCES listing, valid_from date, valid_to date,
  PRIMARY KEY (index_id, listing_id, valid_from));
CREATE TABLE app_user (id serial PRIMARY KEY, email text NOT NULL UNIQUE);
CREATE TABLE watchlist (id serial PRIMARY KEY, user_id int NOT NULL REFERENCES app_user, name text NOT NULL);
CREATE TABLE watchlist_item (watchlist_id int REFERENCES watchlist, listing_id int REFERENCES listing, position int NOT NULL,
  added_at timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (watchlist_id, listing_id));

INSERT INTO currency VALUES ('USD', 'US dollar'), ('CAD', 'Canadian dollar');
INSERT INTO fx_rate SELECT c, current_date - n, r FROM (VALUES ('USD', 1), ('CAD', 0.8)) v(c, r), generate_series(1, 5) n;
INSERT INTO exchange (mic, name, timezone) VALUES ('XNYS', 'New York', 'America/New_York'), ('XTSE', 'Toronto', 'America/Toronto');
INSERT INTO sector (name) VALUES ('Materials');
INSERT INTO industry (sector_id, name) VALUES (1, 'Timber');
-- Alder is on two exchanges. Birch has no industry, and will be delisted. Only the issuer of OOPS is soft-deleted.
INSERT INTO issuer (legal_name, industry_id, description, deleted_at) VALUES ('Alder', 1, E'Grows trees.\nSells them.', NULL),
  ('Birch', NULL, NULL, NULL), ('A mistake', 1, NULL, now());
INSERT INTO security (issuer_id, shares_outstanding) VALUES (1, 1000), (2, 500), (3, 1);
INSERT INTO listing (security_id, exchange_id, ticker, currency, listed_on, delisted_on) VALUES (1, 1, 'ALD', 'USD', '2010-06-01', NULL),
  (1, 2, 'ALD', 'CAD', '2011-06-01', NULL), (2, 1, 'BIR', 'USD', '2015-01-05', '2099-12-31'), (3, 1, 'OOPS', 'USD', NULL, NULL);
INSERT INTO financial_statement (issuer_id, period_end, fiscal_period, filed_at, eps_diluted)
SELECT id, e::date, p::fiscal_period, e::date + 40, id * eps FROM issuer,
  (VALUES ('2023-03-31', 'Q1', 1), ('2023-06-30', 'Q2', 1), ('2023-09-30', 'Q3', 1), ('2023-12-31', 'FY', 4), ('2024-03-31', 'Q1', 2)) v(e, p, eps);
-- Two restatements at one time, and a third that was withdrawn.
INSERT INTO financial_statement (issuer_id, period_end, fiscal_period, revision, filed_at, eps_diluted, deleted_at) VALUES
  (1, '2024-03-31', 'Q1', 3, '2024-06-01', 1, NULL), (1, '2024-03-31', 'Q1', 2, '2024-06-01', 7, NULL), (1, '2024-03-31', 'Q1', 4, '2024-06-01', 9, now());
INSERT INTO daily_bar SELECT l, current_date - n, p, 100 FROM (VALUES (1, 40), (2, 50), (3, 20), (4, 1)) v(l, p), generate_series(3, 6) n;
INSERT INTO latest_quote VALUES (1, 50, 49, 5, now()), (2, 62.5, 62, 5, now()), (3, 10, 9, 5, now()), (4, 1, 1, 1, now());
INSERT INTO corporate_action (security_id, kind, ex_date, ratio_new, ratio_old, cash_amount, deleted_at) VALUES
  (1, 'split', '2020-01-02', 3, 2, NULL, NULL), (1, 'cash_dividend', current_date - 20, NULL, NULL, 0.5, NULL),
  (1, 'special_dividend', current_date - 20, NULL, NULL, 1.5, NULL), (1, 'cash_dividend', current_date - 50, NULL, NULL, 30, now()),
  (1, 'cash_dividend', current_date + 20, NULL, NULL, 0.5, NULL);
INSERT INTO market_index (code, name) VALUES ('BIG', 'Big companies');
INSERT INTO index_member VALUES (1, 1, '2020-01-01', NULL), (1, 3, '2020-01-01', '2024-12-31');
INSERT INTO app_user (email) VALUES ('ann@example.com');
INSERT INTO watchlist (user_id, name) VALUES (1, 'Mine');
INSERT INTO watchlist_item VALUES (1, 1, 1);

-- What a screen must show. Statements and dividends are in dollars.
CREATE VIEW figures AS
WITH eps AS (SELECT DISTINCT ON (issuer_id, period_end) * FROM financial_statement WHERE deleted_at IS NULL ORDER BY issuer_id, period_end, revision DESC)
SELECT mic || ':' || ticker AS subject, legal_name,
  price * usd / (SELECT sum(eps_diluted * CASE period_end WHEN '2023-03-31' THEN -1 ELSE 1 END) FROM eps
    WHERE issuer_id = i.id AND fiscal_period IN ('Q1', 'FY')) AS pe,
  price * usd * shares_outstanding AS cap,
  price / (SELECT close FROM daily_bar WHERE listing_id = l.id AND trade_date < today ORDER BY trade_date DESC LIMIT 1) - 1 AS change,
  (SELECT coalesce(sum(cash_amount), 0) FROM corporate_action
    WHERE security_id = s.id AND deleted_at IS NULL AND ex_date BETWEEN current_date - 364 AND current_date) / (price * usd) AS yield
FROM listing l JOIN security s ON s.id = security_id JOIN issuer i ON i.id = issuer_id JOIN exchange e ON e.id = exchange_id
JOIN latest_quote ON listing_id = l.id, LATERAL (SELECT usd FROM fx_rate WHERE currency = l.currency ORDER BY rate_date DESC LIMIT 1) fx,
LATERAL (SELECT (quoted_at AT TIME ZONE timezone)::date AS today) d,
LATERAL (SELECT coalesce((SELECT close FROM daily_bar WHERE listing_id = l.id AND trade_date = today), last) AS price) p
WHERE coalesce(l.deleted_at, s.deleted_at, i.deleted_at) IS NULL;
