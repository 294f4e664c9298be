using System.Text.Json;
using Microsoft.Extensions.AI;

namespace Coordination.Workers;

/// <summary>The arguments that a model gave for a function.</summary>
internal static class ToolArguments
{
    /// <summary>Normalizes the arguments as the function binds them, so that <c>"100"</c> and <c>100</c> for an integer are the same argument.</summary>
    public static JsonElement Of(AIFunction function, AIFunctionArguments arguments)
    {
        var bound = arguments.ToDictionary(
            argument => argument.Key,
            argument => Bound(function, argument.Key, argument.Value),
            StringComparer.Ordinal
        );
        try
        {
            return JsonSerializer.SerializeToElement(bound, function.JsonSerializerOptions);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException)
        {
            // Source-generated options know only the function's own types.
            return JsonSerializer.SerializeToElement(bound, ChatJson.Options);
        }
    }

    /// <summary>
    /// Returns why the arguments do not fit the function's method, for the model to read; null if they fit. The check precedes the intent, so it
    /// leaves no record that a corrected call would conflict with, and no effect in doubt.
    /// </summary>
    public static string? Problem(AIFunction function, AIFunctionArguments arguments)
    {
        var required =
            function.JsonSchema.ValueKind == JsonValueKind.Object
            && function.JsonSchema.TryGetProperty("required", out var names)
            && names.ValueKind == JsonValueKind.Array
                ? names.EnumerateArray().Select(name => name.ToString())
                : [];
        var missing = required
            .Where(name => !arguments.ContainsKey(name) && ParameterOf(function, name) is { HasDefaultValue: false })
            .Select(name => $"The required argument '{name}' is missing.");
        var wrong = arguments
            .Where(argument =>
                argument.Value is JsonElement json
                && IsOffered(function, argument.Key)
                && ParameterOf(function, argument.Key) is { } parameter
                && !TryRead(function, json, parameter.ParameterType, out _)
            )
            .Select(argument => $"The argument '{argument.Key}' does not fit its schema.");
        return string.Join(" ", missing.Concat(wrong)) is { Length: > 0 } problem ? Text.Bounded(problem, 500) : null;
    }

    /// <summary>Returns the arguments that the function receives, with the default values of those that the call omits.</summary>
    public static JsonElement Received(AIFunction function, AIFunctionArguments arguments)
    {
        var whole = new AIFunctionArguments(arguments.ToDictionary(StringComparer.Ordinal));
        foreach (var parameter in function.UnderlyingMethod?.GetParameters() ?? [])
        {
            if (parameter is { HasDefaultValue: true, Name: { } name } && IsOffered(function, name))
            {
                whole.TryAdd(name, parameter.DefaultValue);
            }
        }

        return Of(function, whole);
    }

    /// <summary>Returns why the tool's facts do not fit the function, or null. A function without a schema is checked only at its calls.</summary>
    public static string? GuardFault(AIFunction function, EffectTool tool)
    {
        if (tool is { Requires: null, Trusts.Count: 0 })
        {
            return null;
        }

        return FactRules.Fault(tool.Requires, tool.Trusts) is { } fault ? fault
            : function.JsonSchema.At("properties") is not { ValueKind: JsonValueKind.Object } offered ? null
            : tool.Requires is null ? (offered.GetPropertyCount() > 0 ? FactRules.UnguardedSource : null)
            : tool.Requires.Arguments.FirstOrDefault(path => !IsOffered(function, path.Split('.')[0])) is { } unknown
                ? $"its required fact names the argument '{unknown}', which the function does not have"
            : null;
    }

    public static bool IsOffered(AIFunction function, string name) =>
        function.JsonSchema.ValueKind == JsonValueKind.Object
        && function.JsonSchema.TryGetProperty("properties", out var offered)
        && offered.ValueKind == JsonValueKind.Object
        && offered.TryGetProperty(name, out _);

    public static System.Reflection.ParameterInfo? ParameterOf(AIFunction function, string name) =>
        function.UnderlyingMethod?.GetParameters().FirstOrDefault(parameter => parameter.Name == name);

    private static object? Bound(AIFunction function, string name, object? value)
    {
        if (ParameterOf(function, name)?.ParameterType is not { } type || value is not JsonElement json)
        {
            return value;
        }

        return
            TryRead(function, json, type, out var read)
            || (
                json.ValueKind == JsonValueKind.String
                && type != typeof(string)
                && TryParse(json.GetString()!, out var inner)
                && TryRead(function, inner, type, out read)
            )
            ? JsonSerializer.SerializeToElement(read, type, function.JsonSerializerOptions)
            : value;
    }

    private static bool TryRead(AIFunction function, JsonElement json, Type type, out object? value)
    {
        try
        {
            value = json.Deserialize(type, function.JsonSerializerOptions);
            return true;
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            value = null;
            return false;
        }
    }

    private static bool TryParse(string text, out JsonElement json)
    {
        try
        {
            json = JsonSerializer.Deserialize<JsonElement>(text);
            return true;
        }
        catch (JsonException)
        {
            json = default;
            return false;
        }
    }
}
