using Claims.Api;

var builder = WebApplication.CreateBuilder(args);

// A program that only submits runs needs the database, but no broker.
builder.AddCoordination(defaults: "0.7", coordination => coordination.Role = CoordinationRole.Client);
builder.Services.ConfigureHttpJsonOptions(json =>
{
    json.SerializerOptions.RespectNullableAnnotations = true;
    json.SerializerOptions.RespectRequiredConstructorParameters = true;
});

var app = builder.Build();

// This sample has no sign-in. A real API takes the customer from the signed-in user.
app.MapPost("/claims", ClaimsApi.PostAsync);
app.MapChat();
await app.RunAsync();
