namespace Coordination.Api;

/// <summary>The error codes of JSON-RPC 2.0 and A2A 1.0.</summary>
internal enum A2ACode
{
    ParseError = -32700,
    InvalidRequest = -32600,
    MethodNotFound = -32601,
    InvalidParams = -32602,
    InternalError = -32603,
    TaskNotFound = -32001,
    TaskNotCancelable = -32002,
    PushNotificationNotSupported = -32003,
    UnsupportedOperation = -32004,
    ContentTypeNotSupported = -32005,
    VersionNotSupported = -32009,
}

/// <summary>A refusal that the client gets as a JSON-RPC error.</summary>
internal sealed class A2AError(A2ACode code, string message) : Exception(message)
{
    public A2ACode Code => code;

    /// <summary>Returns the <c>ErrorInfo</c> of an error that A2A defines; null for one of JSON-RPC.</summary>
    public static object? DetailsOf(A2ACode code) =>
        code < A2ACode.VersionNotSupported
            ? null
            : new[]
            {
                new Dictionary<string, string>(StringComparer.Ordinal)
                {
                    ["@type"] = "type.googleapis.com/google.rpc.ErrorInfo",
                    ["reason"] = System.Text.Json.JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{code}"),
                    ["domain"] = "a2a-protocol.org",
                },
            };

    public static A2AError NoPushNotifications() =>
        new(A2ACode.PushNotificationNotSupported, "This agent sends no push notifications. Use SubscribeToTask or GetTask.");
}
