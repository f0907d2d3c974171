-- What writes the tables of examples/screener during the replay.

-- New York is closed on Thanksgiving.
CREATE FUNCTION is_open(mic text, day date) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT extract(isodow FROM day) <= 5 AND (mic, day) <> ('XNYS', date '2023-11-23')
$$;

CREATE VIEW quote AS
SELECT q.*, mic, timezone, status, (quoted_at AT TIME ZONE timezone)::date AS day
FROM latest_quote q JOIN listing l ON l.id = listing_id JOIN exchange e ON e.id = exchange_id;

CREATE SEQUENCE tick;

-- Moves each price to within 4 % of its last close. Like many vendors, it saves the last quote again with a new time
-- while an exchange is closed. It does not overwrite a later quote.
CREATE PROCEDURE trade(today date, exchanges text[] DEFAULT '{XSHG, XETR, XNYS}') LANGUAGE sql AS $$
    WITH clock AS (SELECT nextval('tick') AS tick)
    UPDATE latest_quote stored
    SET quoted_at = traded_at,
        last = CASE WHEN is_open(mic, today) THEN bar.close / coalesce(ratio, 1) * (1 + sin(q.listing_id ^ 2 + tick) / 25) ELSE q.last END,
        volume = CASE WHEN is_open(mic, today) THEN 1000 * tick + q.listing_id ELSE q.volume END
    FROM clock, quote q LEFT JOIN stock_split s ON s.listing_id = q.listing_id AND ex_date = today,
         LATERAL (SELECT (today + time '11:00' + tick * interval '1 second') AT TIME ZONE timezone AS traded_at) AS local,
         LATERAL (SELECT close FROM daily_bar WHERE listing_id = q.listing_id ORDER BY trade_date DESC LIMIT 1) AS bar
    WHERE stored.listing_id = q.listing_id AND status = 'listed' AND mic = ANY (exchanges) AND q.quoted_at < traded_at
$$;

-- The closing auction makes each bar differ from its last quote.
CREATE PROCEDURE load_bars(today date) LANGUAGE sql AS $$
    INSERT INTO daily_bar SELECT listing_id, day, last + 0.01, volume + 500 FROM quote WHERE day = today AND is_open(mic, day)
$$;
