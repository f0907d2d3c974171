-- What writes the tables of examples/screener during the replay.

-- New York is closed on Thanksgiving.
CREATE FUNCTION is_open(mic text, day date) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT extract(isodow FROM day) <= 5 AND (mic, day) <> ('XNYS', date '2023-11-23')
$$;

-- The hours are those of the example's catalog.yaml.
CREATE VIEW trading_hours (mic, opens, closes) AS
VALUES ('XNYS', time '09:30', time '16:00'), ('XETR', '09:00', '17:35'), ('XSHG', '09:30', '11:30'), ('XSHG', '13:00', '15:00');

CREATE VIEW quote AS
SELECT q.*, mic, timezone, status, (quoted_at AT TIME ZONE timezone)::date AS day,
       EXISTS (SELECT FROM trading_hours h WHERE h.mic = e.mic AND (quoted_at AT TIME ZONE timezone)::time BETWEEN opens AND closes) AS in_hours
FROM latest_quote q JOIN listing l ON l.id = listing_id JOIN exchange e ON e.id = exchange_id;

CREATE SEQUENCE tick;

-- Moves each price to within 4 % of its last close. Like many vendors, it saves the last quote again with a new time
-- while an exchange is closed. It does not overwrite a later quote. A replay ends long before its ticks reach Shanghai's lunch break.
CREATE PROCEDURE trade(today date, exchanges text[] DEFAULT '{XSHG, XETR, XNYS}') LANGUAGE sql AS $$
    WITH clock AS (SELECT nextval('tick') AS tick)
    UPDATE latest_quote stored
    SET quoted_at = traded_at,
        last = CASE WHEN is_open(mic, today) THEN bar.close / coalesce(ratio, 1) * (1 + sin(q.listing_id ^ 2 + tick) / 25) ELSE q.last END,
        volume = CASE WHEN is_open(mic, today) THEN 1000 * tick + q.listing_id ELSE q.volume END
    FROM clock, quote q LEFT JOIN stock_split s ON s.listing_id = q.listing_id AND ex_date = today,
         LATERAL (SELECT (today + time '10:00' + tick * interval '1 second') AT TIME ZONE timezone AS traded_at) AS local,
         LATERAL (SELECT close FROM daily_bar WHERE listing_id = q.listing_id ORDER BY trade_date DESC LIMIT 1) AS bar
    WHERE stored.listing_id = q.listing_id AND status = 'listed' AND mic = ANY (exchanges) AND q.quoted_at < traded_at
$$;

-- Saves each quote again after midnight, except that the first listing of each exchange trades before the opening.
CREATE PROCEDURE pass_night(today date) LANGUAGE sql AS $$
    UPDATE latest_quote stored
    SET quoted_at = (today + CASE WHEN trades THEN time '08:00' ELSE time '00:05' END) AT TIME ZONE timezone,
        last = CASE WHEN trades THEN q.last * 1.05 ELSE q.last END
    FROM (SELECT *, listing_id = min(listing_id) OVER (PARTITION BY mic) AS trades FROM quote WHERE status = 'listed') AS q
    WHERE stored.listing_id = q.listing_id
$$;

-- The closing auction makes each bar differ from its last quote.
CREATE PROCEDURE load_bars(today date) LANGUAGE sql AS $$
    INSERT INTO daily_bar SELECT listing_id, day, last + 0.01, volume + 500 FROM quote WHERE day = today AND is_open(mic, day)
$$;
