using Claims.Payments;
using Microsoft.EntityFrameworkCore;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddFilter("Microsoft.EntityFrameworkCore", LogLevel.Warning);
builder.AddCoordination(defaults: "0.7", coordination => coordination.Role = CoordinationRole.Worker);
builder.Services.AddPayments(ledger => ledger.UseNpgsql(builder.Configuration.GetConnectionString("Ledger")));

var app = builder.Build();

// A real service applies EF Core migrations instead.
await using (var scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<LedgerDb>().Database.EnsureCreatedAsync();

await app.RunAsync();
