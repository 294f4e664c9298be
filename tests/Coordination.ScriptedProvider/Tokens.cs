using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Coordination.Testing.Providers;

/// <summary>Ids and signatures. They depend on no server, clock or counter, so any provider can verify those of another.</summary>
internal static class Tokens
{
    private const int Length = 24;

    /// <summary>
    /// The source of a reply's ids. It leaves out the results of tools, so that two conversations that differ only in
    /// the wording of a tool's failure go on with the same ids.
    /// </summary>
    public static string Seed(ModelRequest request, Reply reply) =>
        Hash(
            request.Model,
            request.System,
            request.UserTexts,
            request.AssistantTurns,
            request.ToolCalls.Select(call => call.Id),
            reply.Items.Cast<object>()
        );

    public static string Hash(params object?[] values) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(JsonSerializer.Serialize(values))))[..Length];

    /// <summary>A token that <see cref="Verifies"/> accepts only with the same content.</summary>
    public static string Sign(string hash, string? content) => hash + Hash(hash, content);

    public static bool Verifies(string? token, string? content) =>
        token is { Length: 2 * Length } && token == Sign(token[..Length], content);
}
