-- P/E, the market value in dollars, the one-year return, the dividend yield and the day's change. Amounts per share are on today's basis.
-- A figure across a rights issue must be missing.
WITH dollars AS (
  SELECT 'USD' AS ccy, 1::float8 AS usd UNION ALL (SELECT ccy::text, 1 / rate FROM exchange_rate ORDER BY fixing_date DESC LIMIT 1)),
results AS (
  SELECT DISTINCT ON (instrument_no, period_end) instrument_no, period_end, ccy, diluted_eps / factor AS eps, shares_outstanding * factor AS shares
  FROM quarterly_result, since(instrument_no, published_on) ORDER BY instrument_no, period_end, version DESC)
SELECT symbol,
  CASE WHEN earnings.usd > 0 AND rights.day <= counted.period_end THEN px_last * dollars.usd / earnings.usd END,
  CASE WHEN rights.day <= counted.period_end THEN px_last * dollars.usd * counted.shares END,
  px_last / (SELECT CASE WHEN rights.day <= session_date THEN px_close / factor END FROM session_price p, since(i.instrument_no, session_date)
    WHERE p.instrument_no = i.instrument_no AND session_date <= current_date - interval '1 year' ORDER BY session_date DESC LIMIT 1) - 1,
  (SELECT coalesce(sum(gross_amount / factor), 0) FROM capital_event e, since(i.instrument_no, ex_date)
    WHERE e.instrument_no = i.instrument_no AND event_type IN ('Cash Dividend', 'Special Dividend') AND state <> 'CANCELLED'
      AND ex_date > current_date - interval '1 year' AND ex_date <= current_date)
    / CASE WHEN rights.day <= current_date - 54 * 7 THEN px_last END,
  px_last / (SELECT px_close / factor FROM session_price p, since(i.instrument_no, session_date)
    WHERE p.instrument_no = i.instrument_no ORDER BY session_date DESC LIMIT 1) - 1
FROM instrument i JOIN live_price USING (instrument_no) JOIN dollars ON dollars.ccy = trading_ccy,
  LATERAL (SELECT coalesce(max(ex_date), '-infinity') AS day FROM capital_event e
    WHERE e.instrument_no = i.instrument_no AND event_type = 'Rights Issue') rights,
  LATERAL (SELECT shares, period_end FROM results r
    WHERE r.instrument_no = i.instrument_no AND shares IS NOT NULL ORDER BY period_end DESC LIMIT 1) counted,
  LATERAL (SELECT sum(eps * usd) AS usd FROM (SELECT * FROM results r WHERE r.instrument_no = i.instrument_no ORDER BY period_end DESC LIMIT 4) year
    JOIN dollars USING (ccy)) earnings
WHERE coalesce(date_delisted, 'infinity') > current_date
