using Microsoft.AspNetCore.Http;

namespace Coordination.Api;

/// <summary>Keeps pages of other sites from using a visitor's cookie, and answers CORS for the listed origins.</summary>
internal static class CrossSite
{
    /// <exception cref="ToolRefusal">A browser sends the request for a page of an origin that is neither this server's nor listed.</exception>
    public static void Check(HttpContext http, IList<string> allowed)
    {
        var (request, response) = (http.Request, http.Response.Headers);
        var (origin, site) = (request.Headers.Origin.ToString(), request.Headers["Sec-Fetch-Site"].ToString());
        if (allowed.Contains(origin, StringComparer.OrdinalIgnoreCase))
        {
            response.AccessControlAllowOrigin = origin;
            response.AccessControlAllowCredentials = "true";
            response.AccessControlExposeHeaders = "*, Location, Retry-After";
            response.Append("Vary", "Origin");
        }
        else if (site.Length > 0 ? site is not ("same-origin" or "none") : origin.Length > 0 && !IsOwn(origin, request))
        {
            throw new ToolRefusal(RefusalCode.OtherSite, "Cross-site requests are refused, unless the server lists the page's origin.");
        }
    }

    /// <summary>Answers a preflight request that <see cref="Check"/> has passed.</summary>
    public static IResult Preflight(HttpContext http)
    {
        var response = http.Response.Headers;
        response.AccessControlAllowMethods = "GET, POST, PUT, DELETE";
        response.AccessControlAllowHeaders = string.Concat(
            http.Request.Headers.AccessControlRequestHeaders.ToString().Where(letter => letter is >= ' ' and <= '~')
        );
        response.AccessControlMaxAge = "600";
        return Results.NoContent();
    }

    // Behind a proxy, the server may not know that the page uses https.
    private static bool IsOwn(string origin, HttpRequest request) =>
        Uri.TryCreate(origin, UriKind.Absolute, out var page)
        && string.Equals(page.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase)
        && (page.Scheme == request.Scheme || page.Scheme == Uri.UriSchemeHttps);
}
