CREATE TABLE companies (id int PRIMARY KEY, ticker text, name text, sector text, shares_outstanding float8);
INSERT INTO companies VALUES (1, 'AAA', 'First', 'Energy', 100), (2, 'BBB', 'Second', 'Banks', 200);

CREATE TABLE reports (id int, company_id int, period_end date, filed_at date, form text, revenue float8,
    PRIMARY KEY (company_id, period_end, filed_at, form));
INSERT INTO reports VALUES (1, 1, '2023-09-30', '2023-11-01', '10-Q', 10), (2, 2, '2023-12-31', '2024-02-01', '10-K', 80);

CREATE TABLE metrics (company_id int, period_end date, metric text, amount float8, PRIMARY KEY (company_id, period_end, metric));
INSERT INTO metrics VALUES (1, '2023-12-31', 'staff', 12), (1, '2023-12-31', 'stores,shops', 3);

CREATE TABLE quotes (code text, traded timestamp, last float8, version int);
INSERT INTO quotes VALUES ('931', '2024-01-02 15:00', 9.5, 1);

CREATE TABLE texts (code text, day text, item text, amount text);
INSERT INTO texts VALUES ('CCC', '31/12/60', 'sales', '1.234,5'), ('CCC', '31/12/60', 'margin', '12 %'), ('CCC', '31/12/60', 'assets', '1,5 m'),
    ('CCC', '31/12/60', 'debt', 'x'), ('CCC', '31/12/61', 'sales', 'bad');

CREATE TABLE listings (id int PRIMARY KEY, ticker text, zone text, deleted bool);
INSERT INTO listings VALUES (11, 'LLL', 'Asia/Tokyo', false), (12, 'MMM', 'America/New_York', false), (13, 'GONE', 'UTC', true);

CREATE TABLE bars (listing_id int, day date, close_price float8, PRIMARY KEY (listing_id, day));
INSERT INTO bars VALUES (11, '2024-01-04', 10), (12, '2024-01-04', 20), (13, '2024-01-04', 30);

CREATE TABLE latest (listing int PRIMARY KEY, quoted_at timestamp, last float8, bid float8);
INSERT INTO latest VALUES (11, '2024-01-09 00:30', 11, 10.5), (12, '2024-01-09 00:30', 21, 20.5);

CREATE TABLE members (listing_id int, topic text, first_day date, first_day_out date);
INSERT INTO members VALUES (11, 'index', '2020-01-01', '2022-01-01'), (12, 'index', '2021-01-01', NULL);
