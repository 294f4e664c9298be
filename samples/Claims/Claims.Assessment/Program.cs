using Claims.Assessment;

var builder = Host.CreateApplicationBuilder(args);
builder.AddCoordination(defaults: "0.7", coordination => coordination.Role = CoordinationRole.Worker);
builder.Services.AddAssessment();

await builder.Build().RunAsync();
