ALTER TABLE app.notes ADD COLUMN words integer;
CREATE INDEX uncounted ON app.notes (id) WHERE words IS NULL;
