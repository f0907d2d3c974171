-- The columns of examples/screener/catalog.yaml, computed by PostgreSQL alone.

CREATE AGGREGATE product(float8) (SFUNC = float8mul, STYPE = float8, INITCOND = 1);

-- How many of today's shares one share of a day has become.
CREATE FUNCTION splits_after(listing integer, day date) RETURNS float8 LANGUAGE sql STABLE AS $$
    SELECT product(ratio) FROM stock_split WHERE listing_id = listing AND ex_date > day AND ex_date <= current_date
$$;

-- A quote counts if its day has begun and its exchange is open, until its day has a bar.
CREATE VIEW price AS
SELECT listing_id AS id, day AS report_date, close / splits_after(listing_id, day) AS close,
       volume * splits_after(listing_id, day) AS volume, dividend / splits_after(listing_id, day) AS dividend
FROM (SELECT listing_id, trade_date AS day, close, volume, dividend FROM daily_bar
      UNION ALL
      SELECT listing_id, day, last, volume, NULL FROM quote q
      WHERE day <= current_date AND is_open(mic, day) AND in_hours
        AND NOT EXISTS (SELECT FROM daily_bar WHERE listing_id = q.listing_id AND trade_date >= day)) AS traded;

-- The latest filing of each quarter, as single quarters and as trailing years. No issuer skips a quarter.
CREATE VIEW statement AS
WITH filed AS (
    SELECT DISTINCT ON (l.id, period_end) l.id, period_end AS report_date, revenue, net_income, equity, assets,
           eps / splits_after(l.id, filed_at) AS eps, shares * splits_after(l.id, filed_at) AS shares,
           (extract(month FROM period_end)::integer + 12 - fiscal_year_end) % 12 = 3 AS begins_year
    FROM financial_statement JOIN listing l USING (issuer_id) JOIN issuer i ON i.id = issuer_id
    ORDER BY l.id, period_end, filed_at DESC
), quarters AS (
    SELECT *, revenue - CASE WHEN begins_year THEN 0 ELSE lag(revenue) OVER past END AS revenue_q,
           net_income - CASE WHEN begins_year THEN 0 ELSE lag(net_income) OVER past END AS net_income_q,
           eps - CASE WHEN begins_year THEN 0 ELSE lag(eps) OVER past END AS eps_q
    FROM filed WINDOW past AS (PARTITION BY id ORDER BY report_date)
)
SELECT *, CASE WHEN count(revenue_q) OVER this_year = 4 THEN sum(revenue_q) OVER this_year END AS revenue_ttm,
       CASE WHEN count(revenue_q) OVER last_year = 4 THEN sum(revenue_q) OVER last_year END AS earlier_revenue_ttm,
       CASE WHEN count(net_income_q) OVER this_year = 4 THEN sum(net_income_q) OVER this_year END AS earnings_ttm,
       CASE WHEN count(eps_q) OVER this_year = 4 THEN sum(eps_q) OVER this_year END AS eps_ttm
FROM quarters
WINDOW past AS (PARTITION BY id ORDER BY report_date), this_year AS (past ROWS 3 PRECEDING), last_year AS (past ROWS BETWEEN 7 PRECEDING AND 4 PRECEDING);

CREATE VIEW figures AS
SELECT l.id, mic || ':' || ticker AS subject, i.name, status, mic AS exchange, sector.name AS sector, 'fx:' || currency AS currency, next_earnings,
       p.report_date, close, previous_close, volume, close / previous_close - 1 AS return_1d,
       close * usd AS price_usd, close * shares * usd AS market_cap_usd, eps_ttm,
       CASE WHEN eps_ttm > 0 THEN close / eps_ttm END AS pe,
       CASE WHEN equity > 0 THEN close * shares / equity END AS pb,
       CASE WHEN equity > 0 THEN earnings_ttm / equity END AS return_on_equity,
       earnings_ttm / revenue_ttm AS net_margin, revenue_ttm / earlier_revenue_ttm - 1 AS revenue_growth,
       status = 'listed' AND p.report_date = max(p.report_date) FILTER (WHERE status = 'listed') OVER (PARTITION BY mic) AS trades
FROM listing l JOIN issuer i ON i.id = issuer_id JOIN exchange e ON e.id = exchange_id JOIN sector ON sector.id = sector_id
JOIN (SELECT DISTINCT ON (currency) currency, usd FROM fx_rate ORDER BY currency, rate_date DESC) AS rate USING (currency)
LEFT JOIN (SELECT DISTINCT ON (id) * FROM statement ORDER BY id, report_date DESC) AS s ON s.id = l.id
JOIN LATERAL (SELECT report_date, close, volume FROM price WHERE id = l.id ORDER BY report_date DESC LIMIT 1) AS p ON true
LEFT JOIN LATERAL (SELECT close AS previous_close FROM price WHERE id = l.id ORDER BY report_date DESC OFFSET 1 LIMIT 1) AS previous ON true;

-- A dividend counts until the next year's replaces it, and for at most 54 weeks. Ages are in whole weeks.
CREATE FUNCTION dividends_of_year(listing integer, today date) RETURNS float8 STABLE LANGUAGE sql AS $$
    WITH paid AS (SELECT (today - report_date) / 7 AS age, dividend FROM price WHERE id = listing AND dividend > 0)
    SELECT coalesce(sum(dividend), 0) FROM paid WHERE age < (
        SELECT CASE WHEN min(age) < 4 AND NOT bool_or(age BETWEEN 4 AND 46) THEN 4
                    WHEN min(age) < 8 AND NOT bool_or(age BETWEEN 8 AND 50) THEN 8
                    ELSE least(50 + min(age), 54) END FROM paid)
$$;

-- The figures that need a year of prices. Wilder's mean starts with the mean of the oldest 14 of the last 140 moves.
CREATE FUNCTION trends(listing integer, today date, latest float8)
RETURNS TABLE (dividend_yield float8, return_1m float8, return_1y float8, from_high_52w float8, rsi float8) LANGUAGE sql STABLE AS $$
    SELECT dividends_of_year(listing, today) / latest,
           latest / (array_agg(close ORDER BY age) FILTER (WHERE report_date <= today - interval '1 month'))[1] - 1,
           latest / (array_agg(close ORDER BY age) FILTER (WHERE report_date <= today - interval '1 year'))[1] - 1,
           latest / max(close) FILTER (WHERE report_date > today - 52 * 7) - 1,
           100 * sum(weight * greatest(move, 0)) / sum(weight * abs(move))
    FROM (SELECT *, close - lead(close) OVER back AS move, row_number() OVER back - 1 AS age
          FROM price WHERE id = listing WINDOW back AS (ORDER BY report_date DESC)) AS days,
         LATERAL (SELECT CASE WHEN age < 140 THEN (13 / 14::float8) ^ least(age, 126) END AS weight) AS weights
$$;
