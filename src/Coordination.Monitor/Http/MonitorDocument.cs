namespace Coordination.Monitor;

/// <summary>The API's OpenAPI document.</summary>
internal static class MonitorDocument
{
    public const string Name = "coordination-v1";

    public static void AddMonitorDocument(this IServiceCollection services) =>
        services.AddOpenApi(
            Name,
            options =>
            {
                // Clients that were generated for a release may not read a later version.
                options.OpenApiVersion = Microsoft.OpenApi.OpenApiSpecVersion.OpenApi3_1;
                options.ShouldInclude = endpoint => endpoint.GroupName == Name;
                options.AddDocumentTransformer(
                    (document, _, _) =>
                    {
                        document.Info.Title = "Coordination monitor";
                        document.Info.Version = "v1";
                        document.Servers = [];
                        return Task.CompletedTask;
                    }
                );
            }
        );

    public static void MapDocument(this RouteGroupBuilder api) => api.MapOpenApi("/openapi/{documentName}.json").ExcludeFromDescription();
}
