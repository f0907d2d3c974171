-- PostgreSQL: a star in two schemas, with CamelCase, reserved words, UUIDs, money and statements in long format.
CREATE SCHEMA ref;
CREATE SCHEMA "Mart";
CREATE TABLE ref."DimDate" ("DateKey" int PRIMARY KEY, "FullDate" date NOT NULL UNIQUE, "Year" int, "IsHoliday" boolean);
CREATE TABLE ref."group" ("GroupCode" text PRIMARY KEY, "GroupName" text NOT NULL);
CREATE TABLE ref."DimCompanies" ("CompanyID" uuid PRIMARY KEY, "CompanyName" text, "GroupCode" text REFERENCES ref."group",
  "ContactEmail" text, "IsDeleted" boolean NOT NULL DEFAULT false);
CREATE TABLE ref."DimSecurities" ("SecurityID" uuid PRIMARY KEY, "CompanyID" uuid REFERENCES ref."DimCompanies", "Symbol" varchar(9) NOT NULL UNIQUE,
  "SharesOut" bigint);
CREATE TABLE ref."DimMetric" ("MetricKey" int PRIMARY KEY, "MetricCode" text NOT NULL UNIQUE, "Description" text);
CREATE TABLE "Mart"."FactPrices" ("DateKey" int REFERENCES ref."DimDate", "SecurityID" uuid REFERENCES ref."DimSecurities", "ClosePrice" money,
  "order" int, PRIMARY KEY ("DateKey", "SecurityID"));
CREATE TABLE "Mart"."Snapshots" ("SecurityID" uuid PRIMARY KEY REFERENCES ref."DimSecurities", "LastPrice" numeric, "UpdatedAt" timestamp NOT NULL);
CREATE TABLE "Mart"."Filings" ("FilingID" int PRIMARY KEY, "CompanyID" uuid NOT NULL REFERENCES ref."DimCompanies",
  "PeriodEndDateKey" int NOT NULL REFERENCES ref."DimDate", "FiledDateKey" int NOT NULL REFERENCES ref."DimDate", "Form" text NOT NULL,
  UNIQUE ("CompanyID", "PeriodEndDateKey", "FiledDateKey"));
CREATE TABLE "Mart"."FilingLines" ("FilingID" int REFERENCES "Mart"."Filings", "MetricKey" int REFERENCES ref."DimMetric", "Amount" numeric,
  PRIMARY KEY ("FilingID", "MetricKey"));
CREATE TABLE "Mart"."Dividends" ("SecurityID" uuid REFERENCES ref."DimSecurities", "ExDate" date, "PayDate" date, "Amount" numeric,
  PRIMARY KEY ("SecurityID", "ExDate"));
CREATE TABLE "Mart"."SecurityThemes" ("SecurityID" uuid REFERENCES ref."DimSecurities", "Theme" text, PRIMARY KEY ("SecurityID", "Theme"));
CREATE TABLE "user" (id int PRIMARY KEY);
CREATE TABLE "order" (id int PRIMARY KEY, buyer int REFERENCES "user", "SecurityID" uuid REFERENCES ref."DimSecurities", day date, price numeric);

INSERT INTO ref."DimDate" VALUES (1, '2023-12-31'), (2, '2024-02-10'), (3, current_date - 4), (4, current_date - 3);
INSERT INTO ref."group" VALUES ('15', 'Materials');
INSERT INTO ref."DimCompanies" VALUES (md5('a')::uuid, 'Alder', '15', 'ir@example.com', false), (md5('b')::uuid, 'Birch', NULL, NULL, false),
  (md5('c')::uuid, 'Cedar', '15', NULL, true);
INSERT INTO ref."DimSecurities" SELECT md5("CompanyName")::uuid, "CompanyID", upper(left("CompanyName", 3)), ascii("CompanyName") FROM ref."DimCompanies";
INSERT INTO ref."DimMetric" VALUES (1, 'eps'), (2, 'revenue');
INSERT INTO "Mart"."FactPrices" SELECT d, "SecurityID", d + "SharesOut", 1 FROM ref."DimSecurities", generate_series(3, 4) d;
INSERT INTO "Mart"."Snapshots" SELECT "SecurityID", 80, now() AT TIME ZONE 'UTC' FROM ref."DimSecurities";
INSERT INTO "Mart"."Filings" SELECT ascii("CompanyName"), "CompanyID", 1, 2, '10-K' FROM ref."DimCompanies";
INSERT INTO "Mart"."FilingLines" SELECT "FilingID", m, m * ("FilingID" - 60) FROM "Mart"."Filings", generate_series(1, 2) m;
INSERT INTO "Mart"."Dividends" SELECT "SecurityID", current_date - 30, NULL, 2 FROM ref."DimSecurities";
INSERT INTO "Mart"."SecurityThemes" VALUES (md5('Alder')::uuid, 'BIG'), (md5('Alder')::uuid, 'green');

CREATE VIEW figures AS
SELECT "Symbol" AS subject, "CompanyName", "LastPrice" / l."Amount" AS pe, "LastPrice" * "SharesOut" AS cap,
  "LastPrice" / "ClosePrice"::numeric - 1 AS change, d."Amount" / "LastPrice" AS yield
FROM ref."DimSecurities" JOIN ref."DimCompanies" USING ("CompanyID") JOIN "Mart"."Snapshots" USING ("SecurityID")
JOIN "Mart"."FactPrices" USING ("SecurityID") JOIN "Mart"."Dividends" d USING ("SecurityID") JOIN "Mart"."Filings" USING ("CompanyID")
JOIN "Mart"."FilingLines" l USING ("FilingID") WHERE NOT "IsDeleted" AND "DateKey" = 4 AND "MetricKey" = 1;
