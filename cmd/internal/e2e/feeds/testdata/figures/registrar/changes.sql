-- A split and a bonus issue arrive with their quotes, a dividend is cancelled, and the other quotes move.
INSERT INTO capital_event (instrument_no, event_type, ex_date, ratio_from, ratio_to) VALUES (12, 'Stock Split', current_date, 1, 5),
  (13, 'Bonus Issue', current_date, 1, 1);
UPDATE capital_event SET state = 'CANCELLED' WHERE instrument_no = 20 AND event_type = 'Special Dividend';
UPDATE live_price SET px_last = px_last * CASE instrument_no WHEN 12 THEN 0.2 WHEN 13 THEN 0.5 ELSE 1.01 END, traded_at = now();
