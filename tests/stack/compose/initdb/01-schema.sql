-- What an administrator does once. The tables come with the application's migrations, which need this schema.
CREATE SCHEMA app;
