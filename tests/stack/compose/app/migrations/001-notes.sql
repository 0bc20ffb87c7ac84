CREATE TABLE app.notes (id bigserial PRIMARY KEY, text text NOT NULL);
