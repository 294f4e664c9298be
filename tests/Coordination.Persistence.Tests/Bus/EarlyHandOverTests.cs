using Coordination.Contracts.V1;
using Coordination.Testing;
using MassTransit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Persistence.Tests.Bus;

/// <summary>A message whose handling changes nothing but the database is handled before the commit that sends it. What comes of it is part of that commit, or of one of its own.</summary>
[Trait("needs", "servers")]
public sealed class A_message_that_an_endpoint_of_the_same_process_can_begin_with : IAsyncLifetime
{
    private const string Contract = "step.progress.v1";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly Statement Impossible = new("DELETE FROM coordination.inbox WHERE false") { MustAffect = "nothing is there" };
    private readonly Guid run = Guid.CreateVersion7();
    private readonly List<bool> early = [];
    private Real installation = null!;

    public async ValueTask InitializeAsync() => installation = await Real.CreateAsync();

    public async ValueTask DisposeAsync() => await installation.DisposeAsync();

    [Fact]
    [Trait("req", "OBX-02")]
    public async Task Is_done_when_its_sender_s_commit_is_and_never_stored()
    {
        using var host = await StartAsync((_, work) => Later(work));

        await SendAsync(host);

        (await Effects.CountAsync(host, run)).ShouldBe(1);
        early.ShouldBe([true]);
        (await RowsAsync(host, "inbox")).ShouldBe(0);
        (await RowsAsync(host, "outbox")).ShouldBe(1);
        await host.StopAsync();
    }

    [Theory]
    [Trait("req", "OBX-02")]
    [InlineData("throws")]
    [InlineData("cannot be committed")]
    [InlineData("wants a transaction of its own")]
    public async Task Is_stored_and_comes_again_when_its_handling_before_that(string how)
    {
        using var host = await StartAsync(
            async (isEarly, work) =>
            {
                if (isEarly && how == "throws")
                {
                    throw new InvalidOperationException("Not yet.");
                }

                if (isEarly && how == "cannot be committed")
                {
                    work.Execute(Impossible);
                }

                if (how == "wants a transaction of its own")
                {
                    await work.GetTransactionAsync();
                }

                await Later(work);
            }
        );

        await SendAsync(host);

        await Eventually.Until(async () => await Effects.CountAsync(host, run) == 1, Deadline, "the effect is there");
        early.ShouldBe([true, false]);
        (await host.Services.GetRequiredService<IDeadLetters>().ListAsync(null, null, 10)).ShouldBeEmpty();
        await host.StopAsync();
    }

    [Fact]
    [Trait("req", "OBX-02")]
    public async Task Has_never_been_when_its_sender_does_not_commit()
    {
        using var host = await StartAsync((_, work) => Later(work));

        await Should.ThrowAsync<GuardFailedException>(SendAsync(host, Impossible));

        // On a slow machine its handler may be later than the failure.
        await Eventually.Until(() => early.Count == 1, Deadline, "its handler has begun");
        (await Effects.CountAsync(host, run)).ShouldBe(0);
        (await RowsAsync(host, "outbox")).ShouldBe(0);
        await host.StopAsync();
    }

    /// <summary>Its handler waits for what the sender itself holds, or takes long: the sender does not wait for it.</summary>
    [Fact]
    [Trait("req", "OBX-01")]
    public async Task Does_not_hold_up_its_sender()
    {
        using var over = new CancellationTokenSource();
        using var host = await StartAsync(
            async (isEarly, work) =>
            {
                if (isEarly)
                {
                    await Task.Delay(Timeout.Infinite, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                await Later(work);
            }
        );

        await SendAsync(host);

        await Eventually.Until(async () => await Effects.CountAsync(host, run) == 1, Deadline, "the effect is there");
        await over.CancelAsync();
        await host.StopAsync();
        (await Effects.CountAsync(host, run)).ShouldBe(1);
    }

    [Fact]
    [Trait("req", "OBX-02")]
    public async Task Is_handled_by_each_consumer_where_there_are_several()
    {
        using var host = await installation.StartAsync(builder =>
            AddEarlyEndpoint(
                builder,
                endpoint =>
                {
                    endpoint.Consumer(() => new Consumer(early, (_, work) => Later(work)));
                    endpoint.Consumer(() => new Another(early, (_, work) => Later(work)));
                }
            )
        );

        await SendAsync(host);

        await Eventually.Until(async () => await Effects.CountAsync(host, run) == 2, Deadline, "both effects are there");
        await host.StopAsync();
    }

    private async Task<IHost> StartAsync(Func<bool, IUnitOfWork, Task> handle) =>
        await installation.StartAsync(builder =>
            AddEarlyEndpoint(builder, endpoint => endpoint.Consumer(() => new Consumer(early, handle)))
        );

    private static void AddEarlyEndpoint(CoordinationBuilder builder, Action<IReceiveEndpointConfigurator> configure) =>
        builder.Services.AddSingleton<IEndpointContribution>(
            new DelegateEndpoint(Effects.EndpointName, (_, endpoint) => configure(endpoint), 8, 8, IsGuarded: true) { Early = [Contract] }
        );

    private async Task SendAsync(IHost host, Statement? more = null)
    {
        await using var work = host.Services.GetRequiredService<IUnitOfWorkFactory>().Create();
        work.Send(Effects.Message(host, run));
        if (more is not null)
        {
            work.Execute(more);
        }

        await work.CommitAsync();
    }

    private Task Later(IUnitOfWork work)
    {
        work.Send(StoreFixture.Message() with { GroupId = run, Delay = TimeSpan.FromHours(1), Token = Guid.CreateVersion7() });
        return Task.CompletedTask;
    }

    private static async Task<long> RowsAsync(IHost host, string table) =>
        (
            await host
                .Services.GetRequiredService<IUnitOfWorkFactory>()
                .QueryAsync(new Statement($"SELECT count(*) FROM coordination.{table}"), row => row.GetInt64(0))
        )[0];

    private sealed class Another(List<bool> early, Func<bool, IUnitOfWork, Task> handle) : Consumer(early, handle);

    private class Consumer(List<bool> early, Func<bool, IUnitOfWork, Task> handle) : IConsumer<StepProgress>
    {
        public Task Consume(ConsumeContext<StepProgress> context)
        {
            var isEarly = Arrival.Of(context.ReceiveContext).Early is not null;
            lock (early)
            {
                early.Add(isEarly);
            }

            return handle(isEarly, context.GetPayload<IUnitOfWork>());
        }
    }
}
