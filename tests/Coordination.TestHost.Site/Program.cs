using Coordination.TestHost.Site;
using Coordination.Workers;

// A web application as users write it. The tests start it with WebApplicationFactory.
var builder = WebApplication.CreateBuilder(args);
builder.AddCoordination(options => options.Database = builder.Configuration.GetConnectionString("shop") ?? options.Database);
builder.Services.AddAgent<Greeter>(Greeter.Contract);
var app = builder.Build();
app.MapGet(
    "/greeting",
    async (RunClient runs) =>
        (await runs.WaitAsync(await runs.SubmitAsync(Greeter.Contract, new Guest("Ada")), TimeSpan.FromMinutes(1))).Value
);
await app.RunAsync();
