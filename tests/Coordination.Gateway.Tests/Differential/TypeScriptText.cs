namespace Coordination.Gateway.Tests.Differential;

internal sealed class TypeScriptText : SourceText
{
    private static readonly string[] Caught = ["Error", "Error", "Declined", "SoldOut"];

    private string Round => $"`{string.Concat(Loops.Select(loop => $"${{{loop}}}"))}`";

    protected override void Suspend() => Line("await ctx.sleep(3_600_000)");

    protected override void Write(Statement statement, string name)
    {
        var (n, place) = (statement.N, $"'{name}' + {Round}");
        switch (statement.Form)
        {
            case Form.Act:
                Show(Effect(name, ClassOf(n), $"target.act(key, {place}, {n})"));
                break;
            case Form.Read:
                Show($"ctx.read('{name}', null, target.look.bind(target, {n}))");
                break;
            case Form.Declined:
                Show(Effect(name, "keyed", $"target.decline({n})"));
                break;
            case Form.SoldOut:
                Show($"ctx.read('{name}', null, () => target.sellOut({n}))");
                break;
            case Form.Retried:
                Show($"retry(attempt => {Effect(name, "keyed", $"(attempt ? target.act(key, {place}, {n}) : target.decline({n}))")})");
                break;
            case Form.TwoRequests:
                Show(Effect(name, "irreversible", $"target.sendThenLog({place}, {n})"));
                break;
            case Form.Unscoped:
                Line("for (const _ of [0, 1])");
                Indented(() => Show(Undeclared(name, place)));
                break;
            case Form.Monthly:
                Monthly(name, place, n);
                break;
            case Form.Threaded:
                Show($"ctx.read('{name}', null, () => target.afterTimer({n}))");
                break;
            case Form.Call:
                Line(
                    (n % 4) switch
                    {
                        0 => $"out.push(await ctx.child({place}, 'child.v1', {{}}, {{ compensate: true, locks: ['a'] }}))",
                        1 => $"out.push((await ctx.vote('=' + {place}, 'days', 'When?', ['Monday', 'Friday'])).choice)",
                        2 => $"out.push(typeof (await ctx.start('child.v1', {{ act: {place} }}, {{ detached: true }})))",
                        _ => "ctx.show('out', out)",
                    }
                );
                break;
            case Form.KeptLoop:
                Line($"const {name}_kept = await ctx.kept({place}, {{ first: 0, out: [...out] }})");
                Line($"out.splice(0, out.length, ...{name}_kept.out)");
                Line($"for (let {name} = {name}_kept.first; {name} < 2; {name}++) {{");
                LoopBody(name, statement.Body);
                Indented(() => Line($"await ctx.keep({place}, {{ first: {name} + 1, out }})"));
                Line("}");
                break;
            case Form.Catch:
                Braced("try {", statement.Body, "} catch (error) {");
                Indented(() => Line($"if (!(error instanceof {Caught[n % Caught.Length]})) throw error"));
                Braced("    out.push(show(error))", statement.Handler, "}");
                break;
            case Form.Finally:
                Line("try {");
                Block(statement.Body);
                Braced("} finally {", statement.Handler, "}");
                break;
            case Form.Loop:
                Line($"for (const {name} of [0, 1]) {{");
                LoopBody(name, statement.Body);
                Line("}");
                break;
            case Form.Tenant:
                Braced($"await tenants.run('{name}', async () => {{", statement.Body, "})");
                break;
            default:
                Parallel(statement, name);
                break;
        }
    }

    /// <summary>It has no key even in an outer loop, because that would declare its repeats to be one call.</summary>
    private static string Undeclared(string name, string place) =>
        $"ctx.effect('{name}', 'keyed', null, ({{ key }}) => target.act(key, {place}, 0))";

    private void Monthly(string name, string place, int n)
    {
        Line($"const {name}_kept = await ctx.kept({place}, {{ first: 0, out: [...out] }})");
        Line($"out.splice(0, out.length, ...{name}_kept.out)");
        Line($"for (let {name} = {name}_kept.first; {name} < 3; {name}++) {{");
        Indented(() =>
        {
            Suspend();
            var call = (n % 20) switch
            {
                0 => Undeclared(name, place),
                1 => $"ctx.child({place}, 'child.v1', {{}})",
                < 10 => $"ctx.child({place} + ':' + {name}, 'child.v1', {{}})",
                _ => Effect(name, "keyed", $"({name} === 2 ? target.act(key, {place}, 0) : target.decline(0))"),
            };
            Line("try {");
            Indented(() => Show(call));
            Line("} catch (error) { if (!(error instanceof Declined)) throw error; out.push('declined') }");
            Line($"await ctx.keep({place}, {{ first: {name} + 1, out }})");
        });
        Line("}");
    }

    private string Effect(string name, string effectClass, string call) =>
        $"ctx.effect('{name}', '{effectClass}', {{ order: 7 }}, ({{ key }}) => {call}{(Loops.Any() ? $", {{ key: {Round} }}" : "")})";

    private void Show(string call) => Line($"out.push(show(await {call}))");

    private void Braced(string opening, Statement[] body, string closing)
    {
        Line(opening);
        Block(body);
        Line(closing);
    }

    private void Parallel(Statement statement, string name)
    {
        Line($"const {name} = [];");
        foreach (var body in statement.Body)
            Braced($"{name}.push(async out => {{", [body], "    return out })");
        Line(
            (statement.N % 4) switch
            {
                0 => $"out.push(...(await Promise.allSettled({name}.map(one => one([])))).map(one => show(one.reason ?? one.value)))",
                1 => $"out.push(...(await Promise.all({name}.map(one => settled(one([]))))))",
                2 => $"for await (const one of {name}.map(one => settled(one([])))) out.push(one)",
                _ =>
                    $"out.push(await Promise.any({name}.map(async one => {{ throw await settled(one([])) }})).catch(all => all.errors.join()))",
            }
        );
    }
}
