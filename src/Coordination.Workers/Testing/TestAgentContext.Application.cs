using Coordination.Persistence;

namespace Coordination.Workers;

// The application's own database and events.
public sealed partial class TestAgentContext
{
    /// <summary>The services from which <c>Transaction</c> takes a scope with the application's <c>DbContext</c>.</summary>
    public IServiceProvider? Services { get; init; }

    private protected override IServiceProvider? ServicesIfAny => Services;

    /// <summary>Returns the events of a type that the step's result would publish, as a consumer reads them.</summary>
    public IReadOnlyList<T> Emitted<T>()
        where T : class =>
        [
            .. Events
                .Where(one => one.Type == DomainEvents.TypeNameOf(typeof(T)))
                .Select(one => (T)DomainEvents.Read(one.Message, typeof(T))),
        ];
}
