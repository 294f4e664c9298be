using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Operations;

/// <summary>A user as the broker stores it. A user belongs to the whole broker; only its permissions are per virtual host.</summary>
internal sealed record BrokerUser(
    bool HasPassword,
    string? PasswordHash,
    IReadOnlyList<string> Tags,
    IReadOnlyDictionary<string, TeamUser> Permissions
);

internal sealed record BrokerConnection(string Name, string VirtualHost);

/// <summary>A client of RabbitMQ's management API. Call <see cref="SignInAsync"/> first: before that, a 404 may only mean a wrong path.</summary>
internal sealed class ManagementApi : IDisposable
{
    private readonly HttpClient http = new() { Timeout = TimeSpan.FromSeconds(15) };
    private Uri root;

    /// <param name="address"><c>http[s]://user:password@host:15672[/prefix]</c>.</param>
    public ManagementApi(Uri address)
    {
        root = new Uri(address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/') + "/");
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(address.UserInfo)));
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", login);
    }

    /// <summary>Returns the signed-in user, or null if there is no management API at the address.</summary>
    public async Task<(string Name, bool IsAdministrator)?> SignInAsync(CancellationToken cancellationToken)
    {
        if (await WhoAmIAsync(cancellationToken) is { } user)
            return user;
        if (root.Segments[^1] is not ("api/" or "index.html/"))
            return null;
        // The address was copied from an API call or from the browser.
        root = new Uri(root, "..");
        return await WhoAmIAsync(cancellationToken);
    }

    public async Task<bool> HasVirtualHostAsync(string virtualHost, CancellationToken cancellationToken) =>
        await FindAsync(["vhosts", virtualHost], cancellationToken) is not null;

    public async Task<BrokerUser?> FindUserAsync(string login, CancellationToken cancellationToken)
    {
        if (await FindAsync(["users", login], cancellationToken) is not { } user)
            return null;
        // RabbitMQ 4.4 replaces password_hash with has_password.
        var hash = Text(user, "password_hash");
        var hasPassword = user.TryGetProperty("has_password", out var has) ? has.ValueKind is JsonValueKind.True : hash is not "";
        var permissions = (await ListAsync(["users", login, "permissions"], "", cancellationToken)).ToDictionary(
            one => Text(one, "vhost")!,
            one => new TeamUser(login, Text(one, "configure")!, Text(one, "write")!, Text(one, "read")!),
            StringComparer.Ordinal
        );
        return new BrokerUser(hasPassword, hash, Tags(user), permissions);
    }

    /// <summary>Creates the user or sets its password. With a null password it can only log in with a certificate.</summary>
    /// <returns>The hash that was sent.</returns>
    public async Task<string> PutUserAsync(string login, string? password, CancellationToken cancellationToken)
    {
        var user = new
        {
            password_hash = password is null ? "" : Hash(password),
            hashing_algorithm = "rabbit_password_hashing_sha256",
            tags = "",
        };
        await SendAsync(HttpMethod.Put, ["users", login], user, cancellationToken);
        return user.password_hash;
    }

    public Task DeleteUserAsync(string login, CancellationToken cancellationToken) => DeleteAsync(["users", login], cancellationToken);

    public Task PutPermissionsAsync(TeamUser user, string virtualHost, CancellationToken cancellationToken) =>
        SendAsync(
            HttpMethod.Put,
            ["permissions", virtualHost, user.Login],
            new
            {
                configure = user.Configure,
                write = user.Write,
                read = user.Read,
            },
            cancellationToken
        );

    public Task DeletePermissionsAsync(string login, string virtualHost, CancellationToken cancellationToken) =>
        DeleteAsync(["permissions", virtualHost, login], cancellationToken);

    /// <summary>Lists by user name, which does not depend on the broker's delayed statistics.</summary>
    public async Task<IReadOnlyList<BrokerConnection>> ConnectionsAsync(string login, CancellationToken cancellationToken) =>
        [
            .. (await ListAsync(["connections", "username", login], "", cancellationToken)).Select(one => new BrokerConnection(
                Text(one, "name")!,
                Text(one, "vhost")!
            )),
        ];

    public Task CloseAllConnectionsAsync(string login, CancellationToken cancellationToken) =>
        DeleteAsync(["connections", "username", login], cancellationToken);

    public Task CloseAsync(BrokerConnection connection, CancellationToken cancellationToken) =>
        DeleteAsync(["connections", connection.Name], cancellationToken);

    public async Task<BrokerTopology> TopologyAsync(string virtualHost, CancellationToken cancellationToken)
    {
        var bindings = (await ListAsync(["bindings", virtualHost], "", cancellationToken)).Select(one => new BrokerBinding(
            Text(one, "source")!,
            Text(one, "destination")!,
            Text(one, "destination_type") is "queue",
            one.GetProperty("routing_key"),
            one.GetProperty("arguments")
        ));
        return new BrokerTopology(
            await ResourcesAsync("exchanges", "alternate-exchange"),
            await ResourcesAsync("queues", "x-dead-letter-exchange"),
            [.. bindings]
        );

        async Task<IReadOnlyList<BrokerResource>> ResourcesAsync(string kind, string argument) =>
            [
                .. (await ListAsync([kind, virtualHost], "?disable_stats=true", cancellationToken)).Select(one => new BrokerResource(
                    Text(one, "name")!,
                    one.TryGetProperty("arguments", out var arguments) ? Text(arguments, argument) : null
                )),
            ];
    }

    public async Task RemoveAsync(StrayRoutes routes, string virtualHost, CancellationToken cancellationToken)
    {
        foreach (var queue in routes.Queues)
            await DeleteAsync(["queues", virtualHost, queue], cancellationToken);
        foreach (var exchange in routes.Exchanges)
        {
            await DeleteAsync(["exchanges", virtualHost, exchange], cancellationToken);
            await SendAsync(
                HttpMethod.Put,
                ["exchanges", virtualHost, exchange],
                new { type = "fanout", durable = true },
                cancellationToken
            );
        }
        foreach (var binding in routes.Rebind)
        {
            await SendAsync(
                HttpMethod.Post,
                ["bindings", virtualHost, "e", binding.Source, binding.ToQueue ? "q" : "e", binding.Destination],
                new { routing_key = binding.RoutingKey, arguments = binding.Arguments },
                cancellationToken
            );
        }
    }

    public void Dispose() => http.Dispose();

    private static string? Text(JsonElement element, string name) =>
        element.ValueKind is JsonValueKind.Object && element.TryGetProperty(name, out var value) && value.ValueKind is JsonValueKind.String
            ? value.GetString()
            : null;

    private static string[] Tags(JsonElement user) =>
        user.TryGetProperty("tags", out var tags) && tags.ValueKind is JsonValueKind.Array
            ? [.. tags.EnumerateArray().Select(tag => $"{tag}").Where(tag => tag.Length > 0)]
            : (Text(user, "tags") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Computes RabbitMQ's password hash: the salt, followed by the hash of salt and password.</summary>
    private static string Hash(string password)
    {
        var salt = RandomNumberGenerator.GetBytes(4);
        return Convert.ToBase64String([.. salt, .. SHA256.HashData([.. salt, .. Encoding.UTF8.GetBytes(password)])]);
    }

    private async Task<(string Name, bool IsAdministrator)?> WhoAmIAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await FindAsync(["whoami"], cancellationToken) is { } user && Text(user, "name") is { } name
                ? (name, Tags(user).Contains("administrator", StringComparer.Ordinal))
                : null;
        }
        catch (JsonException)
        {
            // Some other web page answers there.
            return null;
        }
    }

    private Uri AddressOf(string[] path, string query = "") =>
        new(root, $"api/{string.Join('/', path.Select(Uri.EscapeDataString))}{query}");

    private async Task<JsonElement?> FindAsync(string[] path, CancellationToken cancellationToken)
    {
        try
        {
            return await http.GetFromJsonAsync<JsonElement>(AddressOf(path), cancellationToken);
        }
        catch (HttpRequestException missing) when (missing.StatusCode is HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task<JsonElement[]> ListAsync(string[] path, string query, CancellationToken cancellationToken) =>
        (await http.GetFromJsonAsync<JsonElement[]>(AddressOf(path, query), cancellationToken))!;

    private async Task DeleteAsync(string[] path, CancellationToken cancellationToken)
    {
        using var response = await http.DeleteAsync(AddressOf(path), cancellationToken);
        if (response.StatusCode != HttpStatusCode.NotFound)
            response.EnsureSuccessStatusCode();
    }

    private async Task SendAsync(HttpMethod method, string[] path, object content, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, AddressOf(path)) { Content = JsonContent.Create(content) };
        using var response = await http.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
