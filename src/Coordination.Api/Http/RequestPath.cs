using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Coordination.Api;

/// <summary>Reads the path of a request.</summary>
internal static class RequestPath
{
    /// <summary>Returns a route parameter as the caller has written it. The server leaves <c>%2F</c> encoded, so its value does not tell a slash from that text.</summary>
    public static string Parameter(HttpContext http, string name)
    {
        var value = http.GetRouteValue(name) as string ?? "";
        if (!value.Contains("%2F", StringComparison.OrdinalIgnoreCase) || http.GetEndpoint() is not RouteEndpoint endpoint)
            return value;
        var after = endpoint
            .RoutePattern.PathSegments.Reverse()
            .TakeWhile(segment => segment.Parts is not [RoutePatternParameterPart part] || part.Name != name)
            .Count();
        var segments = (http.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "").Split('?')[0].TrimEnd('/').Split('/');
        var written = segments.Length > after ? Uri.UnescapeDataString(segments[^(after + 1)]) : "";
        // Middleware may have rewritten the path.
        return string.Equals(written.Replace("/", "%2F", StringComparison.Ordinal), value, StringComparison.OrdinalIgnoreCase)
            ? written
            : value;
    }

    /// <summary>Returns the escaped path without its last segments, and without a slash at its end.</summary>
    public static string Above(HttpRequest request, int segments) =>
        string.Join('/', (request.PathBase + request.Path).ToUriComponent().TrimEnd('/').Split('/').SkipLast(segments));
}
