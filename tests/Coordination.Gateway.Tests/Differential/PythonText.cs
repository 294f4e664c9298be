namespace Coordination.Gateway.Tests.Differential;

internal sealed class PythonText : SourceText
{
    private static readonly string[] Caught = ["Exception", "(Declined, SoldOut)", "Declined", "LookupError"];

    private string Round => $"f\"{string.Concat(Loops.Select(loop => $"{{{loop}}}"))}\"";

    protected override void Suspend() => Line("await ctx.sleep(3600)");

    protected override void Write(Statement statement, string name)
    {
        var (n, place) = (statement.N, $"\"{name}\" + {Round}");
        switch (statement.Form)
        {
            case Form.Act:
                Show(Effect(name, ClassOf(n), $"target.act(key, {place}, {n})"));
                break;
            case Form.Read:
                Show($"ctx.read(\"{name}\", None, functools.partial(target.look, {n}))");
                break;
            case Form.Declined:
                Show(Effect(name, "keyed", $"target.decline({n})"));
                break;
            case Form.SoldOut:
                Show($"ctx.read(\"{name}\", None, lambda: target.sell_out({n}))");
                break;
            case Form.Retried:
                Show(
                    $"retry(lambda attempt: {Effect(name, "keyed", $"target.act(key, {place}, {n}) if attempt else target.decline({n})")})"
                );
                break;
            case Form.TwoRequests:
                Show(Effect(name, "irreversible", $"target.send_then_log({place}, {n})"));
                break;
            case Form.Unscoped:
                Line("for _ in range(2):");
                Indented(() => Show(Undeclared(name, place)));
                break;
            case Form.Monthly:
                Monthly(name, place, n);
                break;
            case Form.Threaded:
                Show($"ctx.read(\"{name}\", None, lambda: target.in_threads({n}))");
                break;
            case Form.Call:
                Line(
                    (n % 4) switch
                    {
                        0 => $"out.append(await ctx.child({place}, \"child.v1\", {{}}, compensate=True, locks=[\"a\"]))",
                        1 => $"out.append((await ctx.vote(\"=\" + {place}, \"days\", \"When?\", [\"Monday\", \"Friday\"])).choice)",
                        2 => $"out.append(type(await ctx.start(\"child.v1\", {{\"act\": {place}}}, detached=True)).__name__)",
                        _ => "ctx.show(\"out\", out)",
                    }
                );
                break;
            case Form.KeptLoop:
                Line($"{name}_first, out[:] = await ctx.kept({place}, (0, out))");
                Line($"for {name} in range({name}_first, 2):");
                LoopBody(name, statement.Body);
                Indented(() => Line($"await ctx.keep({place}, ({name} + 1, out))"));
                break;
            case Form.Catch:
                Line("try:");
                Block(statement.Body);
                Line($"except {Caught[n % Caught.Length]} as error:");
                Indented(() => Line("out.append(show(error))"));
                Block(statement.Handler);
                break;
            case Form.Finally:
                Line("try:");
                Block(statement.Body);
                Line("finally:");
                Block(statement.Handler);
                break;
            case Form.Loop:
                Line($"for {name} in range(2):");
                LoopBody(name, statement.Body);
                break;
            case Form.Tenant:
                Line($"with tenant(\"{name}\"):");
                Block(statement.Body);
                break;
            default:
                Parallel(statement, name);
                break;
        }
    }

    /// <summary>It has no key even in an outer loop, because that would declare its repeats to be one call.</summary>
    private static string Undeclared(string name, string place) =>
        $"ctx.effect(\"{name}\", \"keyed\", None, lambda key: target.act(key, {place}, 0))";

    private void Monthly(string name, string place, int n)
    {
        Line($"{name}_first, out[:] = await ctx.kept({place}, (0, out))");
        Line($"for {name} in range({name}_first, 3):");
        Indented(() =>
        {
            Suspend();
            var call = (n % 20) switch
            {
                0 => Undeclared(name, place),
                1 => $"ctx.child({place}, \"child.v1\", {{}})",
                < 10 => $"ctx.child({place} + f\":{{{name}}}\", \"child.v1\", {{}})",
                _ => Effect(name, "keyed", $"target.act(key, {place}, 0) if {name} == 2 else target.decline(0)"),
            };
            Line("try:");
            Indented(() => Show(call));
            Line("except Declined:");
            Indented(() => Line("out.append(\"declined\")"));
            Line($"await ctx.keep({place}, ({name} + 1, out))");
        });
    }

    private string Effect(string name, string effectClass, string call) =>
        $"ctx.effect(\"{name}\", \"{effectClass}\", Order(tags={{\"a\", \"b\", \"c\"}}), lambda key: {call}{(Loops.Any() ? $", key={Round}" : "")})";

    private void Show(string call) => Line($"out.append(show(await {call}))");

    /// <summary>A branch fails only where no sibling is cancelled for it, because that would race with the sibling's effects.</summary>
    private void Parallel(Statement statement, string name)
    {
        var branches = statement.Body.Select((_, index) => $"{name}_{index}").ToList();
        foreach (var (branch, body) in branches.Zip(statement.Body))
        {
            Line($"async def {branch}(out):");
            Block([body]);
            Indented(() => Line("return out"));
        }

        var (bare, guarded) = (
            string.Join(", ", branches.Select(one => $"{one}([])")),
            string.Join(", ", branches.Select(one => $"settled({one}([]))"))
        );
        switch (statement.N % 4)
        {
            case 0:
                Line($"out.extend(map(show, await asyncio.gather({bare}{(bare is "" ? "" : ", ")}return_exceptions=True)))");
                break;
            case 1:
                Line($"out.extend(await asyncio.gather({guarded}))");
                break;
            case 2:
                Line("async with asyncio.TaskGroup() as group:");
                Indented(() => Line($"{name} = [group.create_task(one) for one in [{guarded}]]"));
                Line($"out.extend(task.result() for task in {name})");
                break;
            default:
                Line($"{name} = [asyncio.create_task(one) for one in [asyncio.sleep(0), {bare}]]");
                Line($"await asyncio.wait({name})");
                Line($"out.extend(show(task.exception() or task.result()) for task in {name})");
                break;
        }
    }
}
