namespace Coordination.Workers;

/// <summary>Recognizes the copies that the hedging handler of <c>Microsoft.Extensions.Http.Resilience</c> makes of a request, even for other hosts.</summary>
internal static class Hedging
{
    private static readonly HttpRequestOptionsKey<object> Context = new("Resilience.Http.ResilienceContext");

    /// <summary>Returns the snapshot from which that handler makes all copies of the request; null without such a handler.</summary>
    public static object? SnapshotOf(HttpRequestMessage request)
    {
        if (
            !request.Options.TryGetValue(Context, out var context)
            || SdkObjects.At(context, "Properties") is not { } properties
            || properties.GetType().GetMethod("TryGetValue") is not { IsGenericMethodDefinition: true } method
        )
        {
            return null;
        }

        var find = method.MakeGenericMethod(typeof(object));
        object?[] arguments = [Activator.CreateInstance(find.GetParameters()[0].ParameterType, "Resilience.Http.Snapshot"), null];
        find.Invoke(properties, arguments);
        return arguments[1];
    }
}
