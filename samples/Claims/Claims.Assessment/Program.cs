using Claims.Assessment;

var builder = Host.CreateApplicationBuilder(args);
var broker = builder.Configuration.GetConnectionString("CoordinationBroker")!;
var database = builder.Configuration.GetConnectionString("CoordinationDatabase")!;

builder.Services.AddCoordination(c => c.UseRabbitMq(broker).UsePostgres(database));
builder.Services.AddAssessment();

await builder.Build().RunAsync();
