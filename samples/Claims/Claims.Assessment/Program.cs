using Claims.Assessment;

var builder = Host.CreateApplicationBuilder(args);
builder.AddCoordination(coordination => coordination.Role = CoordinationRole.Worker);
builder.Services.AddAssessment();

await builder.Build().RunAsync();
