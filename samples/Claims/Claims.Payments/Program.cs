using Claims.Payments;
using Microsoft.EntityFrameworkCore;

var builder = Host.CreateApplicationBuilder(args);
var broker = builder.Configuration.GetConnectionString("CoordinationBroker")!;
var database = builder.Configuration.GetConnectionString("CoordinationDatabase")!;
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);

// Isolate() keeps Coordination's database apart from the team's own.
builder.Services.AddCoordination(c => c.UseRabbitMq(broker).UsePostgres(database).Isolate());
builder.Services.AddPayments(ledger => ledger.UseNpgsql(builder.Configuration.GetConnectionString("Ledger")));

var app = builder.Build();

// A real service applies EF Core migrations instead.
await using (var scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<LedgerDb>().Database.EnsureCreatedAsync();

await app.RunAsync();
