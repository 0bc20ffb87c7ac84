openapi: 3.0.3
info:
  title: Notes
  version: "1"
servers:
  - url: http://localhost:8000
paths:
  /healthz:
    get:
      summary: Whether the process is alive
      responses:
        "200":
          description: It is
  /notes:
    get:
      summary: The latest notes
      parameters:
        - name: limit
          in: query
          schema: { type: integer, default: 20, minimum: 1, maximum: 100 }
      responses:
        "200":
          description: The newest comes first
          content:
            application/json:
              schema:
                type: array
                items: { $ref: "#/components/schemas/Note" }
    post:
      summary: Store a note, whose words the worker counts later
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/NewNote" }
      responses:
        "201":
          description: It is stored
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Note" }
        "400":
          description: It has no text
  /notes/{id}:
    get:
      summary: One note
      parameters:
        - name: id
          in: path
          required: true
          schema: { type: integer, example: 1 }
      responses:
        "200":
          description: The note
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Note" }
        "404":
          description: There is none
  /queue:
    get:
      summary: How many notes wait for the worker
      responses:
        "200":
          description: Their number
          content:
            application/json:
              schema:
                type: object
                properties:
                  waiting: { type: integer }
components:
  schemas:
    NewNote:
      type: object
      required: [text]
      properties:
        text: { type: string, minLength: 1, example: Buy milk }
    Note:
      type: object
      required: [id, text]
      properties:
        id: { type: integer }
        text: { type: string }
        words: { type: integer, nullable: true }
