-- The database of a share registrar, with 200 invented stocks. It has surrogate IDs, quotes that are updated in place,
-- restatements, one table for all kinds of events, two currencies, delistings and NULLs.
CREATE TABLE instrument (instrument_no serial PRIMARY KEY, symbol varchar(12) NOT NULL UNIQUE, long_name text NOT NULL,
  trading_ccy char(3) NOT NULL, sector text, first_trade_date date, date_delisted date);
CREATE TABLE session_price (id bigserial PRIMARY KEY, instrument_no int NOT NULL REFERENCES instrument, session_date date NOT NULL,
  px_high numeric, px_low numeric, px_close numeric(14, 4) NOT NULL, px_volume bigint, UNIQUE (instrument_no, session_date));
CREATE TABLE live_price (instrument_no int PRIMARY KEY REFERENCES instrument, px_last numeric(14, 4), px_volume bigint, traded_at timestamptz NOT NULL);
-- A restatement is another row with a higher version. The amounts are those of one quarter.
CREATE TABLE quarterly_result (id serial PRIMARY KEY, instrument_no int NOT NULL REFERENCES instrument, period_end date NOT NULL,
  version int NOT NULL, published_on date NOT NULL, ccy char(3) NOT NULL, total_revenue numeric, net_income numeric, diluted_eps numeric,
  shares_outstanding bigint, UNIQUE (instrument_no, period_end, version));
-- A split turns ratio_from shares into ratio_to shares. A bonus issue gives ratio_to more shares for ratio_from shares.
CREATE TABLE capital_event (event_id serial PRIMARY KEY, instrument_no int NOT NULL REFERENCES instrument, event_type text NOT NULL,
  announced_on date, ex_date date, pay_date date, ratio_from int, ratio_to int, gross_amount numeric, state text NOT NULL DEFAULT 'CONFIRMED');
-- The rate is the euros that one dollar buys.
CREATE TABLE exchange_rate (ccy char(3), fixing_date date, rate numeric NOT NULL, PRIMARY KEY (ccy, fixing_date));

CREATE FUNCTION noise(a int, b int) RETURNS float8 IMMUTABLE LANGUAGE sql AS 'SELECT (hashint4(a * 10007 + b) & 1023) / 1023.0::float8';

INSERT INTO exchange_rate SELECT 'EUR', current_date - n, round((0.78 + 0.02 * sin(n / 40.0))::numeric, 5) FROM generate_series(0, 430) n;
INSERT INTO instrument SELECT i, 'R' || lpad(i::text, 3, '0'), 'Registered ' || i, CASE WHEN i % 3 = 0 THEN 'EUR' ELSE 'USD' END,
  (ARRAY['Energy', 'Retail', 'Banks', NULL])[1 + i % 4], CASE WHEN i % 41 = 0 THEN current_date - 150 END,
  CASE WHEN i % 23 = 0 THEN current_date - i / 23 WHEN i = 50 THEN current_date + 30 END FROM generate_series(1, 200) i;

INSERT INTO capital_event (instrument_no, event_type, ex_date, ratio_from, ratio_to, state)
SELECT i, kind, current_date - 10 - (i * 37 + rest * 11) % 390, a, b, state FROM generate_series(1, 200) i JOIN (VALUES
  (1, 'Stock Split', 1, 2, 'CONFIRMED'), (2, 'Stock Split', 2, 3, 'CONFIRMED'), (3, 'Consolidation', 10, 1, 'CONFIRMED'),
  (4, 'Bonus Issue', 1, 1, 'CONFIRMED'), (5, 'Bonus Issue', 4, 1, 'CONFIRMED'), (6, 'Stock Dividend', 20, 1, 'CONFIRMED'),
  (7, 'Stock Split', 1, 5, 'CANCELLED'), (8, 'Rights Issue', 5, 1, 'CONFIRMED'), (9, 'Name Change', NULL, NULL, 'CONFIRMED'),
  (1, 'Bonus Issue', 2, 1, 'CONFIRMED')) v (rest, kind, a, b, state) ON i % 14 = rest;
INSERT INTO capital_event (instrument_no, event_type, ex_date, ratio_from, ratio_to) VALUES (10, 'Stock Split', current_date + 9, 1, 4),
  (11, 'Stock Split', NULL, 1, 3);

-- The factor by which each event has multiplied the shares, and that of all events after a day.
CREATE VIEW share_change AS
SELECT instrument_no, ex_date, ratio_to::float8 / ratio_from + (event_type IN ('Bonus Issue', 'Stock Dividend'))::int AS factor FROM capital_event
WHERE state <> 'CANCELLED' AND ex_date <= current_date AND event_type IN ('Stock Split', 'Consolidation', 'Bonus Issue', 'Stock Dividend');
CREATE INDEX ON capital_event (instrument_no);
CREATE FUNCTION since(stock int, day date) RETURNS TABLE (factor float8) STABLE LANGUAGE sql AS
  'SELECT coalesce(exp(sum(ln(factor))), 1) FROM share_change WHERE instrument_no = stock AND ex_date > day';

INSERT INTO session_price (instrument_no, session_date, px_high, px_low, px_close, px_volume)
SELECT instrument_no, day, round(price::numeric * 1.01, 4), round(price::numeric * 0.99, 4), price,
  CASE WHEN noise(n, instrument_no) > 0.02 THEN 1e5 * (1 + noise(instrument_no, -n)) / factor END
FROM instrument, generate_series(1, 420) n, LATERAL (SELECT current_date - n AS day) d, since(instrument_no, day),
  LATERAL (SELECT (20 + instrument_no % 60) * factor * (1 + 0.2 * sin(n / 50.0 + instrument_no) + 0.02 * noise(instrument_no, n)) AS price) p
WHERE extract(isodow FROM day) < 6 AND day >= coalesce(first_trade_date, day) AND day < coalesce(date_delisted, current_date);

INSERT INTO live_price SELECT instrument_no, (20 + instrument_no % 60) * (1 + 0.2 * sin(instrument_no) + 0.02 * noise(instrument_no, 0)), 5e4, now()
FROM instrument WHERE coalesce(date_delisted, 'infinity') > current_date;

INSERT INTO capital_event (instrument_no, event_type, ex_date, gross_amount, state)
SELECT instrument_no, kind, day, round((amount * factor)::numeric, 4), state
FROM instrument, (VALUES (0, 'Cash Dividend', 0.2, 'CONFIRMED', 2), (1, 'Cash Dividend', 0.2, 'PAID', 2), (2, 'Cash Dividend', 0.19, 'PAID', 2),
  (3, 'Cash Dividend', 0.19, 'PAID', 2), (4, 'Cash Dividend', 0.18, 'PAID', 2), (-1, 'Cash Dividend', 0.21, 'ANNOUNCED', 2),
  (1, 'Special Dividend', 1, 'PAID', 10), (2, 'Special Dividend', 7, 'CANCELLED', 12)) v (quarter, kind, amount, state, every),
  LATERAL (SELECT current_date - 20 - instrument_no % 50 - 91 * quarter AS day) d, since(instrument_no, day)
WHERE instrument_no % every = 0 AND day >= coalesce(first_trade_date, day);

-- Some stocks report in the other currency. Some make losses, and some have left out their revenue or their latest share count.
INSERT INTO quarterly_result (instrument_no, period_end, version, published_on, ccy, total_revenue, net_income, diluted_eps, shares_outstanding)
SELECT instrument_no, day, version, published, CASE WHEN (instrument_no % 3 = 0) = (instrument_no % 7 = 0) THEN 'USD' ELSE 'EUR' END,
  CASE WHEN instrument_no % 19 > 0 THEN round((9 * abs(income))::numeric) END, round(income::numeric), round((income / shares)::numeric, 8),
  CASE WHEN q > 0 OR instrument_no % 17 > 0 THEN shares END
FROM instrument, generate_series(0, 7) q, generate_series(1, 2) version,
  LATERAL (SELECT (date_trunc('quarter', current_date - 50) - q * interval '3 months')::date - 1 AS day) d,
  LATERAL (SELECT day + 10 + 15 * version + instrument_no % 9 AS published) p, since(instrument_no, published),
  LATERAL (SELECT round(6e6 * (1 + instrument_no % 13) / factor) AS shares,
    6e6 * (1 + instrument_no % 13) * (0.6 + 0.3 * noise(instrument_no, q)) / version * CASE WHEN instrument_no % 29 = 0 THEN -1 ELSE 1 END AS income) s
WHERE version = 1 OR (instrument_no + q) % 11 = 0;
ANALYZE;
