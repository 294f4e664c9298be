namespace Coordination.Bench.Workloads;

/// <summary>Measures the selected cases, one contestant at a time.</summary>
internal sealed class Trials(WorkloadOptions options, Provider provider, Servers servers, Figures figures)
{
    private const int WarmUpCalls = 60;
    private const int WarmUpTurns = 5;
    private static readonly TimeSpan ContestantLimit = TimeSpan.FromHours(2);

    public async Task MeasureAsync(CancellationToken ct)
    {
        foreach (var language in options.Languages)
        {
            if (ShapesOn(Engine.None).Length > 0)
                await MeasureAsync(language, Engine.None, ct);
            await MeasureAsync(language, Engine.Coordination, ct);
            if (options.HasDbos && language == WorkloadOptions.TypeScript && ShapesOn(Engine.Dbos).Length > 0)
                await MeasureAsync(language, Engine.Dbos, ct);
        }
    }

    private Shape[] ShapesOn(Engine engine) =>
        [.. options.Shapes.Where(shape => shape != Shape.Resumption).Select(shape => shape.On(engine)).Distinct()];

    private async Task MeasureAsync(string language, Engine engine, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(ContestantLimit);
        var (ct, shapes) = (limit.Token, ShapesOn(engine));
        await using var contestant = new Contestant(language, engine);
        await contestant.StartAsync(options, provider, servers, ct);
        foreach (var shape in shapes)
            await shape.RunAsync(contestant, shape == Shape.Chat ? WarmUpTurns : WarmUpCalls, ct);
        for (var round = 0; round < options.Rounds; round++)
        {
            foreach (var (scale, shape) in options.Scales.SelectMany(scale => shapes.Select(shape => (scale, shape))))
            {
                var measured = new Case(language, engine, shape, scale * shape.UsualSize);
                var cost = await CostAsync(contestant, measured, ct);
                figures.Add(measured, cost);
                Console.Error.WriteLine($"{measured}: {cost.CpuSeconds:0.00} s");
            }
        }
        if (engine == Engine.Coordination && options.Shapes.Contains(Shape.Resumption))
            await MeasureResumptionsAsync(contestant, language, ct);
    }

    private async Task MeasureResumptionsAsync(Contestant contestant, string language, CancellationToken ct)
    {
        // The warm-up.
        await Resumption.MeasureAsync(contestant, WarmUpCalls, ct);
        for (var round = 0; round < options.Rounds; round++)
        {
            foreach (var scale in options.Scales)
            {
                var measured = new Case(language, Engine.Coordination, Shape.Resumption, scale * Shape.Resumption.UsualSize);
                var cost = await Resumption.MeasureAsync(contestant, measured.Size, ct);
                figures.Add(measured, cost);
                Console.Error.WriteLine($"{measured}: {cost.Early * 1e3:0.0} and {cost.Late * 1e3:0.0} ms");
            }
        }
    }

    private async Task<Cost> CostAsync(Contestant contestant, Case measured, CancellationToken ct)
    {
        var (served, wire, stored) = (
            await provider.ReadAsync(ct),
            await contestant.ReadWireAsync(ct),
            await contestant.StoredBytesAsync(ct)
        );
        var cpu = contestant.CpuSeconds();
        await measured.Shape.RunAsync(contestant, measured.Size, ct);
        cpu = contestant.CpuSeconds() - cpu;
        var total = await provider.ReadAsync(ct);
        return new Cost(
            cpu,
            wire is null ? null : (await contestant.ReadWireAsync(ct))?.BytesSince(wire),
            await contestant.StoredBytesAsync(ct) - stored,
            new Served(total.Calls - served.Calls, total.PromptBytes - served.PromptBytes)
        );
    }
}
