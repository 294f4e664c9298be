using System.Reflection;
using DotNet.Testcontainers.Containers;

namespace Coordination.Testing.Tests;

public sealed class An_engine_that_is_busy
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Is_asked_again_until_it_starts_the_container()
    {
        var (node, starts) = Failing(times: 2, NoAnswer());

        await node.StartAsync(Ct);

        starts.Count.ShouldBe(3);
    }

    [Fact]
    public async Task Is_named_when_it_never_answers()
    {
        var (node, starts) = Failing(times: 100, NoAnswer());

        (await Should.ThrowAsync<TimeoutException>(() => node.StartAsync(Ct))).Message.ShouldContain("Docker engine");

        starts.Count.ShouldBe(5);
    }

    [Fact]
    public async Task Is_not_asked_again_when_it_has_refused()
    {
        var (node, starts) = Failing(times: 1, new InvalidOperationException("no such image"));

        await Should.ThrowAsync<InvalidOperationException>(() => node.StartAsync(Ct));

        starts.Count.ShouldBe(1);
    }

    // What Testcontainers throws after its 100 seconds.
    private static TaskCanceledException NoAnswer() => new("The operation was canceled.", new HttpRequestException());

    private static (ContainerNode Node, Starts Starts) Failing(int times, Exception error)
    {
        var container = DispatchProxy.Create<IContainer, Starts>();
        var starts = (Starts)container;
        starts.Answer = () => starts.Count <= times ? Task.FromException(error) : Task.CompletedTask;
        return (new ContainerNode(container), starts);
    }

    public class Starts : DispatchProxy
    {
        public int Count { get; private set; }

        public Func<Task> Answer { get; set; } = () => Task.CompletedTask;

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            targetMethod!.Name.ShouldBe(nameof(IContainer.StartAsync));
            Count++;
            return Answer();
        }
    }
}
