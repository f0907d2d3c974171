-- What the pages must show, computed by PostgreSQL alone.
ALTER ROLE app SET jit = off; -- compiling these views takes longer than running them

-- How many of today's shares one share of a day has become.
CREATE FUNCTION shares_since(listing integer, day date) RETURNS float8 STABLE LANGUAGE sql
AS $$ SELECT coalesce(exp(sum(ln(ratio::float8))), 1) FROM stock_split WHERE listing_id = listing AND ex_date > day $$;

CREATE VIEW price AS
SELECT listing_id, day, close / shares_since(listing_id, day) AS close, volume * shares_since(listing_id, day) AS volume,
       dividend / shares_since(listing_id, day) AS dividend
FROM (SELECT listing_id, trade_date AS day, close, volume, dividend FROM daily_bar
      UNION ALL
      SELECT listing_id, (quoted_at AT TIME ZONE timezone)::date, last, volume, NULL
      FROM latest_quote q JOIN listing ON listing.id = listing_id JOIN exchange ON exchange.id = exchange_id
      WHERE NOT EXISTS (SELECT FROM daily_bar WHERE listing_id = q.listing_id AND trade_date >= (quoted_at AT TIME ZONE timezone)::date)) AS traded;

CREATE VIEW quarter AS
SELECT listing_id, period_end AS report_date, shares, equity, assets, count(*) OVER (PARTITION BY listing_id ORDER BY period_end DESC) AS age,
       revenue - CASE WHEN first THEN 0 ELSE lag(revenue) OVER w END AS revenue_q,
       net_income - CASE WHEN first THEN 0 ELSE lag(net_income) OVER w END AS net_income_q,
       eps - CASE WHEN first THEN 0 ELSE lag(eps) OVER w END AS eps_q
FROM (SELECT DISTINCT ON (l.id, period_end) l.id AS listing_id, period_end, revenue, net_income, equity, assets,
             eps / shares_since(l.id, filed_at) AS eps, shares * shares_since(l.id, filed_at) AS shares,
             (extract(month FROM period_end)::integer + 12 - fiscal_year_end) % 12 = 3 AS first
      FROM financial_statement JOIN listing l USING (issuer_id) JOIN issuer ON issuer.id = issuer_id
      ORDER BY l.id, period_end, filed_at DESC) AS restated
WINDOW w AS (PARTITION BY listing_id ORDER BY period_end);

CREATE FUNCTION close_on(listing integer, latest timestamp) RETURNS float8 STABLE LANGUAGE sql
AS $$ SELECT close FROM price WHERE listing_id = listing AND day <= latest ORDER BY day DESC LIMIT 1 $$;

-- A dividend counts until the next year's replaces it, and for at most 54 weeks. Ages are in whole weeks.
CREATE FUNCTION dividends_of_year(listing integer, today date) RETURNS float8 STABLE LANGUAGE sql AS $$
    WITH paid AS (SELECT (today - day) / 7 AS age, dividend FROM price WHERE listing_id = listing AND dividend > 0)
    SELECT coalesce(sum(dividend), 0) FROM paid WHERE age < (
        SELECT CASE WHEN min(age) < 4 AND NOT bool_or(age BETWEEN 4 AND 46) THEN 4
                    WHEN min(age) < 8 AND NOT bool_or(age BETWEEN 8 AND 50) THEN 8
                    ELSE least(50 + min(age), 54) END FROM paid)
$$;

CREATE VIEW stock AS
SELECT l.id, mic || ':' || ticker AS key, issuer.name, mic, sector.name AS sector, currency, status, next_earnings,
       CASE mic WHEN 'XNYS' THEN 'New York' WHEN 'XETR' THEN 'Frankfurt' ELSE 'Shanghai' END AS exchange,
       day AS report_date, close, volume, close * usd AS price_usd, close * shares * usd AS market_cap_usd,
       CASE WHEN eps > 0 THEN close / eps END AS pe, close * shares / equity AS pb,
       revenue / earlier_revenue - 1 AS revenue_growth, net_income / revenue AS net_margin, net_income / equity AS return_on_equity,
       close / close_on(l.id, day - 1) - 1 AS return_1d,
       close / close_on(l.id, day - interval '1 month') - 1 AS return_1m,
       close / close_on(l.id, day - interval '1 year') - 1 AS return_1y,
       (SELECT p.close / max(close) - 1 FROM price WHERE listing_id = l.id AND day > p.day - 364) AS from_high_52w,
       dividends_of_year(l.id, day) / close AS dividend_yield,
       (SELECT 100 * sum(greatest(move, 0)) / sum(abs(move))
        FROM (SELECT (close - lead(close) OVER w) * (13 / 14::float8) ^ row_number() OVER w AS move
              FROM price WHERE listing_id = l.id WINDOW w AS (ORDER BY day DESC)) AS weighted) AS rsi
FROM listing l JOIN exchange ON exchange.id = exchange_id JOIN issuer ON issuer.id = issuer_id JOIN sector ON sector.id = sector_id
CROSS JOIN LATERAL (SELECT * FROM price WHERE listing_id = l.id ORDER BY day DESC LIMIT 1) AS p
CROSS JOIN LATERAL (SELECT usd FROM fx_rate WHERE currency = l.currency ORDER BY rate_date DESC LIMIT 1) AS rate
CROSS JOIN LATERAL (
    SELECT max(shares) FILTER (WHERE age = 1) AS shares, max(equity) FILTER (WHERE age = 1) AS equity, sum(eps_q) FILTER (WHERE age <= 4) AS eps,
           sum(revenue_q) FILTER (WHERE age <= 4) AS revenue, sum(net_income_q) FILTER (WHERE age <= 4) AS net_income,
           CASE WHEN count(revenue_q) = 8 THEN sum(revenue_q) FILTER (WHERE age > 4) END AS earlier_revenue
    FROM quarter WHERE listing_id = l.id AND age <= 8) AS figures
WHERE deleted_at IS NULL;
