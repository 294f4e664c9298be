namespace Coordination.TestHost.Tests.Differential;

/// <summary>Writes the body of a method that has the parameters <c>context</c>, <c>world</c> and <c>db</c>.</summary>
internal sealed class SourceText
{
    private int names;

    /// <summary>The expression for the rounds of the enclosing loops.</summary>
    private string round = "\"\"";

    /// <summary>The list that gets the results of the current branch.</summary>
    private string log = "log";

    public static string Of(Statement[] program) =>
        $"var log = new List<string>();\n{new SourceText().Block(program)}\nreturn string.Join(' ', log);";

    private static T Pick<T>(int n, params T[] choices) => choices[n % choices.Length];

    private string Block(Statement[] statements) => string.Join('\n', statements.Select(Write));

    private string Write(Statement statement)
    {
        var (n, id) = (statement.N, $"s{++names}");
        return statement.Form switch
        {
            Form.Act => $"{log}.Add(await {Act(id, n)});",
            Form.Failing => Failing(id, n),
            Form.Bill => $$"""
                var {{id}} = await context.Read("balance", null, _ => world.BalanceAsync());
                if ({{id}} >= 80) await context.Effect({{Tool(id, "Keyed")}}, null, (key, _) => world.PayAsync({{Name(id)}}, key, 80));
                {{log}}.Add($"{{{id}}}");
                """,
            Form.Wait => Pick(
                n,
                "await context.SleepAsync(TimeSpan.FromMinutes(5));",
                $"{log}.Add(await context.AskPersonAsync({Name(id)}, new PersonQuestion<string>(\"Go on?\")));"
            ),
            Form.Value => Value(id, n),
            Form.Database => Database(id, n),
            Form.Tracking => Tracking(id, n),
            Form.Child => $$"""
                try { {{log}}.Add(await {{Child(Name(id), pays: n % 3 != 1, fails: n % 3 > 0)}}); }
                catch (RunFailure) { {{(n % 3 == 2 ? $"context.AcceptStandingActs({Name(id)});" : "")}} {{log}}.Add("failed"); }
                """,
            Form.Monthly => Monthly(id, n),
            Form.Catch => Catch(statement, id),
            Form.Finally => $"try {{\n{Block(statement.Body)}\n}} finally {{\n{Block(statement.Handler)}\n}}",
            Form.Using => $"await using (new Release(async () => {{\n{Block(statement.Handler)}\n}})) {{\n{Block(statement.Body)}\n}}",
            Form.Loop => Loop(statement, id),
            _ => Parallel(statement, id),
        };
    }

    private string Name(string id) => $"\"{id}\" + {round}";

    private string Tool(string id, string effectClass) =>
        $"new EffectTool(\"{id}\", EffectClass.{effectClass}) {{ Key = \"k\" + {round} }}";

    private string Act(string id, int n)
    {
        var effectClass = Pick(n, "Keyed", "Idempotent", "Irreversible", "Pure");
        var fault =
            effectClass == "Irreversible" ? Pick(n / 4, Fault.RateLimited, Fault.None, Fault.Busy) : Pick(n / 4, Enum.GetValues<Fault>());
        return effectClass == "Pure"
            ? $"context.Read(\"{id}\", new {{ round = {round} }}, _ => world.ReadAsync({Name(id)}, Fault.{fault}))"
            : $"context.Effect({Tool(id, effectClass)}, null, (key, _) => world.ActAsync({Name(id)}, {(effectClass == "Irreversible" ? "null" : "key")}, Fault.{fault}))";
    }

    private static string Child(string name, bool pays = true, bool fails = false) =>
        $"context.CallAsync({name}, Errand.Contract, new Errand(world.Number, {name}, {(pays ? "true" : "false")}, {(fails ? "true" : "false")}))";

    private string Monthly(string id, int n)
    {
        var act = $"world.ActAsync({Name(id)}, key, Fault.None)";
        var call = (n % 20) switch
        {
            0 => $"context.Effect(new EffectTool({Name(id)}, EffectClass.Keyed), null, (key, _) => {act})",
            1 => Child(Name(id)),
            < 10 => Child($"{Name(id)} + \":\" + {id}"),
            _ =>
                $"context.Effect({Tool(id, "Keyed")}, null, (key, _) => {id} == 2 ? {act} : world.FailAsync(new PermanentFailure(\"Refused.\")))",
        };
        return $$"""
            for (var {{id}} = context.Kept({{Name(id)}}, 0); {{id}} < 3; {{id}}++) {
                await context.SleepAsync(TimeSpan.FromMinutes(5));
                try { await {{call}}; } catch (EffectFailure) { }
                await context.KeepAsync({{Name(id)}}, {{id}} + 1);
            }
            """;
    }

    private string Failing(string id, int n) =>
        Pick(
            n,
            $"await context.Effect({Tool(id, "Keyed")}, null, (_, _) => world.FailAsync(new PermanentFailure(\"Refused.\")));",
            $"await context.Effect({Tool(id, "Irreversible")}, null, (_, _) => world.FailAsync(new PermanentFailure(\"Refused.\")));",
            $"await context.Read(\"{id}\", null, _ => world.FailAsync(new Sanctioned(\"Refused.\")));",
            $"await context.Read(\"{id}\", null, _ => world.FailAsync(new HttpRequestException(\"Refused.\", null, System.Net.HttpStatusCode.NotFound)));",
            "if (world is not null) throw new PermanentFailure(\"Refused.\");"
        );

    private string Value(string id, int n)
    {
        // The first three types can end their program, so they are rare.
        var (one, other) = Pick(
            n % 100 < 6 ? n % 100 / 2 : 3 + (n / 2 % 8),
            ("NodaTime.Instant.FromUtc(2027, 1, 4, 9, 30)", "NodaTime.Instant.FromUtc(2027, 2, 4, 9, 30)"),
            ("new Cents(5)", "new Cents(7)"),
            ("new Product { Brand = \"A\" }", "new Product { Brand = \"B\" }"),
            ("new DateOnly(2027, 1, 4)", "new DateOnly(2027, 2, 4)"),
            ("12.50m", "13.50m"),
            ("new Line(\"tea\", 2)", "new Line(\"tea\", 3)"),
            ("TimeSpan.FromHours(30)", "TimeSpan.FromHours(31)"),
            ("DayOfWeek.Friday", "DayOfWeek.Monday"),
            ("long.MaxValue", "long.MaxValue - 1"),
            ("\"płatność\"", "\"platnosc\""),
            ("(\"tea\", 2)", "(\"tea\", 3)")
        );
        return n % 2 == 0
            ? $"{log}.Add(FormattableString.Invariant($\"{{await context.Read(\"{id}\", null, _ => Task.FromResult({one}))}}\"));"
            : $$"""
                foreach (var (index, value) in new[] { {{one}}, {{other}} }.Index())
                    await context.Effect({{Tool(id, "Keyed")}} with { Scope = ["value"] }, new { value }, (key, _) => world.ActAsync({{Name(
                    id
                )}} + index, key, Fault.None));
                """;
    }

    private string Database(string id, int n) =>
        Pick(
            n,
            $$"""
            await context.Effect({{Tool(id, "Irreversible")}}, null, async (_, token) => {
                (await db.Accounts.SingleAsync(token)).Balance -= 30;
                world.Interrupt({{Name(id)}}, Fault.{{Pick(n / 4, Fault.Busy, Fault.RateLimited, Fault.None)}});
                await db.SaveChangesAsync(token);
            });
            """,
            $$"""
            await context.Transaction<BankDb>({{Tool(id, "Keyed")}}, null, async (own, token) => {
                (await own.Accounts.SingleAsync(token)).Balance -= 7;
                world.Interrupt({{Name(id)}}, Fault.{{Pick(n / 4, Fault.Busy, Fault.RateLimited, Fault.None)}});
            });
            """,
            $"{log}.Add($\"{{(await context.Read(\"account\", null, token => db.Accounts.AsNoTracking().SingleAsync(token))).Balance}}\");",
            $$"""
            {{log}}.Add($"{await context.Effect({{Tool(id, "Irreversible")}}, null, async (_, token) => {
                var payout = db.Add(new Payout()).Entity;
                world.Interrupt({{Name(id)}}, Fault.{{Pick(n / 4, Fault.Busy, Fault.None)}});
                await db.SaveChangesAsync(token);
                return payout.Id;
            })}");
            """
        );

    private string Tracking(string id, int n)
    {
        const string Sleep = "await context.SleepAsync(TimeSpan.FromMinutes(5));";
        return Pick(
            n,
            $"var {id} = await context.Read(\"{id}\", null, token => db.Accounts.SingleAsync(token));\n{id}.Balance -= 30;\n{Save("a")}",
            $"var {id} = db.Add(new Payout()).Entity;\n{Save("a")}\n{Sleep}\n{id}.Status = \"sent\";\n{Save("b")}",
            $"var {id} = new Payout();\n{Save("a", $"db.Add({id});")}\n{Sleep}\n{Save("b", $"{id}.Status = \"sent\";")}",
            $"await context.Read(\"{id}\", null, async token => (await db.Accounts.SingleAsync(token)).Balance -= 30);\n{Sleep}\n{Save("a")}",
            $"db.Add(new Payout());\nawait db.SaveChangesAsync();\n{Sleep}",
            $"await using (var {id} = await db.Database.BeginTransactionAsync()) {{\n{Save("a", "db.Add(new Payout());")}\n{Sleep}\nawait {id}.CommitAsync();\n}}"
        );

        string Save(string part, string change = "") =>
            $"await context.Effect({Tool(id + part, "Irreversible")}, null, (_, token) => {{ {change} return db.SaveChangesAsync(token); }});";
    }

    private string Catch(Statement statement, string id)
    {
        var clause = Pick(
            statement.N,
            "catch",
            "catch (Exception)",
            "catch (EffectFailure)",
            $"catch (EffectFailure {id}) when (!{id}.Retryable)",
            $"catch (Exception {id}) when ({id} is not OperationCanceledException)",
            $"catch (EffectFailure {id}) when ({id}.InnerException is Sanctioned)"
        );
        var end = Pick(statement.N / 6, "throw;", "", "", "", "", "", "throw new PermanentFailure(\"Refused.\");");
        return $"try {{\n{Block(statement.Body)}\n}} {clause} {{\n{log}.Add(\"caught {id}\");\n{Block(statement.Handler)}\n{end}\n}}";
    }

    private string Loop(Statement statement, string id)
    {
        var outer = round;
        round = $"{outer} + \"-\" + {id}";
        var body = Block(statement.Body);
        round = outer;
        return $"for (var {id} = 0; {id} < 2; {id}++) {{\n{body}\n}}";
    }

    /// <summary>Every branch runs to its end, and the first one's failure counts, so that the result does not depend on timing.</summary>
    private string Parallel(Statement statement, string id)
    {
        var outer = log;
        log = $"{id}Log";
        var branches = statement
            .Body.Select(branch => $"async () => {{ var {log} = new List<string>();\n{Write(branch)}\nreturn {log}; }}")
            .ToList();
        log = outer;
        var start = $"var {id}Tasks = {id}.Select(branch => branch()).ToList();";
        var join = Pick(
            statement.N,
            $"{start} await Quietly.Await(Task.WhenAll({id}Tasks));",
            $"{start} foreach (var task in {id}Tasks) await Quietly.Await(task);",
            $"{start} await foreach (var task in Task.WhenEach({id}Tasks)) {{ }}",
            $"{start} for (var open = {id}Tasks.ToList(); open.Count > 0; open.Remove(await Task.WhenAny(open))) {{ }}",
            $"var {id}Tasks = {id}.Select((branch, {id}Index) => Task.Run(async () => {{ using var named = context.Branch($\"{id}{{{id}Index}}\"); return await branch(); }})).ToList(); await Quietly.Await(Task.WhenAll({id}Tasks));",
            $"var {id}Tasks = new Task<List<string>>[{id}.Length]; await Parallel.ForEachAsync({id}.Index(), async ({id}One, _) => {{ using var named = context.Branch($\"{id}{{{id}One.Index}}\"); await Quietly.Await({id}Tasks[{id}One.Index] = {id}One.Item()); }});"
        );
        return $"Func<Task<List<string>>>[] {id} = [\n{string.Join(",\n", branches)}\n];\n{join}\nforeach (var task in {id}Tasks) {log}.AddRange(await task);";
    }
}
