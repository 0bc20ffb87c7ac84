// Serves a file, and adds a header to every response.
const Hapi = require('@hapi/hapi');

(async () => {
    const server = Hapi.server({ host: '0.0.0.0', port: 8080 });
    await server.register(require('@hapi/inert'));
    server.route({ method: 'GET', path: '/health', handler: () => 'ok' });
    server.route({ method: 'GET', path: '/source', handler: (request, h) => h.file(__filename) });
    server.ext('onPreResponse', ({ response }, h) =>
        response.isBoom ? h.continue : response.header('x-frame-options', 'DENY'));
    process.on('SIGTERM', () => server.stop());
    await server.start();
})();
