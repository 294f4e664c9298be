using System.Text.Json;
using Coordination.Contracts;
using Coordination.Store;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.Gateway.Tests.Differential;

/// <summary>The cases of the law of ordinary code that need a person, a sender or a mistake. Each has its source in both languages.</summary>
[Trait("tier", "ci")]
public sealed class Code_in_an_SDK(Code_in_an_SDK.Programs programs) : IClassFixture<Code_in_an_SDK.Programs>
{
    private const string PythonAct = "await ctx.effect('pay', 'keyed', None, lambda key: target.act(key, 'pay', 0))";
    private const string TypeScriptAct = "await ctx.effect('pay', 'keyed', null, ({ key }) => target.act(key, 'pay', 0))";

    public static TheoryData<string> Sdks => Sdk.Names;

    [Theory, MemberData(nameof(Sdks))]
    public async Task Asks_again_after_an_answer_that_only_its_own_validator_refuses(string sdk)
    {
        var trial = Trial(
            sdk,
            "out.append(str((await ctx.ask('seats', 'How many?', Even)).number))",
            "const even = z.object({ number: z.number() }).refine(one => one.number % 2 === 0, 'must be even')\n"
                + "out.push(String((await ctx.ask('seats', 'How many?', even)).number))"
        );

        trial.Answers["seats"] = JsonElement.Parse("""{"number":3}""");
        (await trial.RunAsync()).End.ShouldBeOfType<InputRequiredException>().Question.ShouldContain("must be even");
        trial.Answers["seats"] = JsonElement.Parse("""{"number":4}""");

        (await trial.RunAsync()).Results.ShouldBe(["4"]);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Skips_a_message_that_does_not_fit_its_type(string sdk)
    {
        var trial = Trial(
            sdk,
            "out.append((await ctx.receive('note', Even, timeout=600)).id)\nawait ctx.sleep(3600)",
            "out.push((await ctx.receive('note', z.object({ number: z.number() }), { timeoutMs: 600_000 })).id)\nawait ctx.sleep(3_600_000)"
        );
        trial.Journal.Messages.Add(new NewMessage(Guid.Empty, "bad", "note", """{"number":"many"}"""), trial.Journal.Now);
        trial.Journal.Messages.Add(new NewMessage(Guid.Empty, "good", "note", """{"number":2}"""), trial.Journal.Now);

        (await trial.RunAsync()).Results.ShouldBe(["good"]);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Cannot_take_a_result_that_was_not_kept_for_a_failure(string sdk)
    {
        var trial = Trial(
            sdk,
            $"try:\n    await ctx.effect('token', 'irreversible', None, lambda key: SecretStr('s'))\nexcept Exception:\n    {PythonAct}",
            $"try {{ await ctx.effect('token', 'irreversible', null, () => new Response()) }} catch {{ {TypeScriptAct} }}"
        );

        (await trial.RunAsync())
            .End.ShouldBeOfType<PermanentFailure>()
            .Message.ShouldStartWith("token@1 was done, but its result was not kept");

        (await trial.CallsAsync()).ShouldBeEmpty();
        (await RecordsAsync(trial)).ShouldContain(record => record.Status == "succeeded");
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Cannot_take_a_result_that_its_type_refuses_for_a_failure(string sdk)
    {
        var trial = Trial(
            sdk,
            $"try:\n    await ctx.effect('card', 'keyed', None, lambda key: 'paid', returns=Even)\nexcept Exception:\n    {PythonAct}",
            $"try {{ await ctx.effect('card', 'keyed', null, () => 'paid', {{ returns: z.number() }}) }} catch {{ {TypeScriptAct} }}"
        );

        (await trial.RunAsync()).End.ShouldBeOfType<PermanentFailure>().ReasonCode.ShouldBe(ReasonCode.ContractInvalid);

        (await trial.CallsAsync()).ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Has_a_keyed_effect_repeated_after_an_unknown_error_and_never_falls_back(string sdk)
    {
        var trial = Trial(
            sdk,
            $"try:\n    await ctx.effect('card', 'keyed', None, lambda key: target.sell_out(1))\nexcept Exception:\n    {PythonAct}",
            $"try {{ await ctx.effect('card', 'keyed', null, () => target.sellOut(1)) }} catch {{ {TypeScriptAct} }}"
        );

        (await trial.RunAsync()).End.ShouldBeOfType<InputRequiredException>().Question.ShouldContain("SoldOut: Only 1 seats are left");

        (await RecordsAsync(trial)).Count(record => record.Kind == JournalKind.Intent).ShouldBe(3);
        (await trial.CallsAsync()).ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Handles_the_refusal_of_a_function_s_only_request_by_its_status(string sdk)
    {
        var trial = Trial(
            sdk,
            "async def card(key):\n    (await HTTP.post(URL + '/missing')).raise_for_status()\n"
                + "try:\n    await ctx.effect('card', 'irreversible', None, card)\n"
                + "except httpx.HTTPStatusError as error:\n    out.append(str(error.response.status_code))",
            "try { await ctx.effect('card', 'irreversible', null, () => post(url + '/missing')) } catch (error) { out.push(String(error.response.status)) }"
        );

        (await trial.RunAsync()).Results.ShouldBe(["404"]);
    }

    [Theory]
    [InlineData("python", "Even(number='x')", "except ValidationError as e:", "e.errors()[0]['type']")]
    [InlineData("python", "raise ExceptionGroup('two', [KeyError('a')])", "except* KeyError as e:", "e.exceptions[0].args")]
    [InlineData("python", "open('/missing/file')", "except FileNotFoundError as e:", "(e.errno, e.filename)")]
    [InlineData("python", "raise OSError('outer') from KeyError('inner')", "except OSError as e:", "isinstance(e.__cause__, KeyError)")]
    [InlineData("typescript", "z.object({ a: z.string() }).parse({})", "e instanceof z.ZodError", "e.issues[0].code")]
    [InlineData("typescript", "throw new DOMException('No.', 'DataError')", "e instanceof DOMException", "e.name")]
    [InlineData("typescript", "throw { status: 404 }", "e.status", "e.status")]
    [InlineData(
        "typescript",
        "throw new AggregateError([new RangeError('a')], '', { cause: new SoldOut(1n) })",
        "e.errors[0] instanceof RangeError",
        "e.cause instanceof SoldOut"
    )]
    public async Task Handles_a_library_s_exception_as_it_does_without_the_engine(string sdk, string throws, string handler, string value)
    {
        var trial = Trial(
            sdk,
            $"def look():\n    {throws}\ntry:\n    await ctx.read('look', None, look)\n{handler}\n    out.append(repr({value}))\nawait ctx.sleep(3600)",
            $"try {{ await ctx.read('look', null, () => {{ {throws} }}) }} catch (e) {{ if ({handler}) out.push(String({value})) }}\nawait ctx.sleep(3_600_000)"
        );

        var (results, end) = await trial.RunAsync();

        end.ShouldBeNull();
        results.ShouldHaveSingleItem().ShouldBe((await trial.DirectAsync()).Results.ShouldHaveSingleItem());
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Sends_nothing_twice_after_an_earlier_request_under_the_old_defaults_too(string sdk)
    {
        var trial = Trial(sdk, Statement.Of(Form.TwoRequests), ReleaseDefaults.Original);

        (await trial.RunAsync()).End.ShouldBeOfType<InputRequiredException>().Question.ShouldContain("had sent another request");

        (await trial.CallsAsync()).ShouldHaveSingleItem();
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Does_not_repeat_a_keyed_effect_whose_client_has_drawn_a_key_or_is_warned_under_the_old_defaults(string sdk)
    {
        SourceTrial Paying(string key, ReleaseDefaults defaults) =>
            Trial(
                sdk,
                "async def pay(key):\n    drawn = str(uuid.uuid4())\n"
                    + $"    await HTTP.post(URL, headers={{'Idempotency-Key': {key}}})\n    raise ConnectionResetError()\n"
                    + "await ctx.effect('pay', 'keyed', None, pay, most_calls=2)",
                "await ctx.effect('pay', 'keyed', null, async ({ key }) => {\nconst drawn = crypto.randomUUID()\n"
                    + $"await fetch(url, {{ method: 'POST', headers: {{ 'Idempotency-Key': {key} }} }})\n"
                    + "throw Object.assign(new Error(), { code: 'ECONNRESET' }) }, { mostCalls: 2 })",
                defaults
            );
        async Task<(int Calls, bool IsMarked)> EndAsync(SourceTrial trial)
        {
            (await trial.RunAsync()).End.ShouldBeOfType<InputRequiredException>();
            var calls = (await RecordsAsync(trial)).Count(record => record.Kind == JournalKind.Intent);
            return (
                calls,
                (await WarningsAsync(trial)).Any(warning => warning.Contains("random idempotency key", StringComparison.Ordinal))
            );
        }

        (await EndAsync(Paying("drawn", ReleaseDefaults.Newest))).ShouldBe((1, true));
        (await EndAsync(Paying("drawn", ReleaseDefaults.Find("0.6")!))).ShouldBe((2, true));
        (await EndAsync(Paying("key", ReleaseDefaults.Newest))).ShouldBe((2, false));
    }

    [Theory]
    [InlineData("python", "for _ in 'ab': await HTTP.post(URL, content='a')", 1)]
    [InlineData("python", "for body in 'ab': await HTTP.post(URL, content=body)", 0)]
    [InlineData("typescript", "for (const _ of 'ab') await fetch(url + '/busy', { method: 'POST' })", 1)]
    [InlineData("typescript", "for (const _ of 'ab') await post(url)", 0)]
    public async Task Is_warned_if_an_irreversible_effect_sends_a_request_again(string sdk, string sends, int warnings)
    {
        var trial = Trial(
            sdk,
            $"async def mail(key):\n    {sends}\nawait ctx.effect('mail', 'irreversible', None, mail)",
            $"await ctx.effect('mail', 'irreversible', null, async () => {{ {sends} }})"
        );

        (await trial.RunAsync()).End.ShouldBeNull();

        (await WarningsAsync(trial)).Length.ShouldBe(warnings);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Asks_a_person_if_an_irreversible_function_finds_no_connection_or_is_repeated_after_a_refusal(string sdk)
    {
        var closed = $"'http://127.0.0.1:{FreePort.Next()}'";
        var unreachable = Trial(
            sdk,
            $"async def mail(key):\n    await HTTP.post({closed})\nawait ctx.effect('mail', 'irreversible', None, mail)",
            $"await ctx.effect('mail', 'irreversible', null, () => post({closed}))"
        );
        var repeated = Trial(
            sdk,
            "async def mail(key):\n    (await HTTP.post(URL + '/missing')).raise_for_status()\n"
                + "for _ in 'ab':\n    try:\n        await ctx.effect('mail', 'irreversible', None, mail)\n    except httpx.HTTPStatusError:\n        pass",
            "for (const _ of 'ab') try { await ctx.effect('mail', 'irreversible', null, () => post(url + '/missing')) } catch {}"
        );

        (await unreachable.RunAsync()).End.ShouldBeOfType<InputRequiredException>().Question.ShouldContain("cannot see a subprocess");
        (await repeated.RunAsync())
            .End.ShouldBeOfType<InputRequiredException>()
            .Question.ShouldStartWith("May the step call mail@1 again?");
    }

    [Fact]
    public async Task In_Python_catches_a_refusal_whose_status_is_named_as_in_Stripe_s_errors()
    {
        var trial = Trial(
            "python",
            "class CardError(Exception):\n    http_status, headers = 404, {}\n"
                + "async def pay(key):\n    await HTTP.post(URL + '/missing')\n    raise CardError()\n"
                + "try:\n    await ctx.effect('pay', 'keyed', None, pay)\nexcept EffectFailure:\n    out.append('declined')",
            ""
        );

        (await trial.RunAsync()).Results.ShouldBe(["declined"]);
    }

    [Theory]
    [InlineData("python", "key=month", "once=True"), InlineData("typescript", "{ key: month }", "{ once: true }")]
    public async Task Is_warned_of_a_repeated_effect_in_its_own_language_under_the_old_defaults(string sdk, string loop, string retry)
    {
        var trial = Trial(sdk, Statement.Of(Form.Unscoped), ReleaseDefaults.Original);

        (await trial.RunAsync()).End.ShouldBeNull();

        var warning = (await WarningsAsync(trial)).ShouldHaveSingleItem();
        warning.ShouldContain(loop);
        warning.ShouldContain(retry);
    }

    [Theory]
    [InlineData("python", "await HTTP.post(URL + '/mail')", "HTTP POST")]
    [InlineData("python", "id = uuid.uuid4()\nawait ctx.effect('a', 'keyed', None, lambda key: str(id))", "random id")]
    [InlineData("python", "cart = []\nawait ctx.read('add', None, lambda: cart.append(1))", "variable 'cart'")]
    [InlineData("typescript", "await post(url + '/mail')", "HTTP POST")]
    [InlineData("typescript", "await ctx.effect('a', 'keyed', { id: crypto.randomUUID() }, () => 1)", "random id")]
    public async Task Stops_before_its_next_effect_after_unrecorded_work_or_is_warned_under_the_old_defaults(
        string sdk,
        string work,
        string cause
    )
    {
        var source = $"{work}\n{(sdk == "python" ? PythonAct : TypeScriptAct)}";
        var (stopped, warned) = (Trial(sdk, source, source), Trial(sdk, source, source, ReleaseDefaults.Original));

        (await stopped.RunAsync()).End.ShouldBeOfType<PermanentFailure>().Message.ShouldContain(cause);
        (await warned.RunAsync()).End.ShouldBeNull();

        (await stopped.CallsAsync()).ShouldBeEmpty();
        (await WarningsAsync(warned)).ShouldHaveSingleItem().ShouldContain(cause);
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task May_send_telemetry_log_an_id_and_declare_other_requests_harmless(string sdk)
    {
        var trial = Trial(
            sdk,
            $"await HTTP.post(URL + '/v1/traces')\nlogging.info(uuid.uuid4())\nwith ctx.unrecorded():\n    await HTTP.get(URL)\n{PythonAct}",
            $"await post(url + '/v1/traces')\nconsole.debug(crypto.randomUUID())\nawait ctx.unrecorded(() => post(url))\n{TypeScriptAct}"
        );

        (await trial.RunAsync()).End.ShouldBeNull();

        (await WarningsAsync(trial)).ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Logs_each_line_once_however_often_it_is_replayed(string sdk)
    {
        var mark = $"{Guid.NewGuid():N}";
        var trial = Trial(
            sdk,
            $"for n in range(3):\n    logging.warning(f'{mark} {{n}}')\n    out.append(str(ctx.is_replaying).lower())\n    await ctx.sleep(3600)\nlogging.warning('{mark} 3')",
            $"for (const n of [0, 1, 2]) {{ console.warn('{mark}', n); out.push(String(ctx.isReplaying)); await ctx.sleep(3_600_000) }}\nconsole.warn('{mark} 3')"
        );

        (await trial.RunAsync()).Results.ShouldBe(["true", "true", "true"]);

        await Testing.Eventually.Until(
            () => programs[sdk].Output.Contains($"{mark} 3", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30),
            "the last line"
        );
        programs[sdk].Output.Split(mark).Skip(1).Select(rest => rest[1]).ShouldBe("0123");
    }

    [Fact]
    public async Task In_Python_is_not_held_by_the_order_of_a_set_or_by_a_new_default()
    {
        const string Rest =
            "await ctx.effect('pay', 'keyed', args, lambda key: target.act(key, 'pay', 0))\nawait ctx.ask('go', 'Go on?', bool)";
        var before = Trial("python", $"class Args(BaseModel):\n    ids: set[int]\nargs = Args(ids=[0, 8])\n{Rest}", "");
        var after = new SourceTrial(
            programs["python"],
            $"class Args(BaseModel):\n    ids: set[int]\n    gift: bool = False\nargs = Args(ids=[8, 0])\n{Rest}"
        )
        {
            Journal = before.Journal,
            Answers = { ["go"] = JsonElement.Parse("true") },
        };

        (await before.RunAsync()).End.ShouldBeOfType<InputRequiredException>().QuestionId.ShouldBe("go");

        (await after.RunAsync()).End.ShouldBeNull();
        (await after.CallsAsync()).ShouldBeEmpty();
    }

    [Theory, MemberData(nameof(Sdks))]
    public async Task Passes_every_option_of_an_effect_to_the_engine(string sdk)
    {
        EffectTool? received = null;
        var source =
            sdk == "python"
                ? "from coordination import Fact; ctx.trust('order', {'id': 7, 'most': 7}); "
                    + "await ctx.effect('pay', 'keyed', {'order': 7}, id, probe=id, scope=['order'], key=3, once=True, major=2, most_calls=4, timeout=5, once_per=6, "
                    + "settle_time=7, key_good_for=8, verified_within=9, backend='bank', most_cost_usd=0.5, tier='T2', policy='refund', "
                    + "requires=Fact('order', equal={'order': '/id'}, at_most={'order': '/most'}, otherwise='refuse'), trusts={'receipt': '/all/*'})"
                : "ctx.trust('order', { id: 7, most: 7 }); "
                    + "await ctx.effect('pay', 'keyed', { order: 7 }, String, { probe: String, scope: ['order'], key: 3, once: true, major: 2, mostCalls: 4, timeoutMs: 5000, oncePerMs: 6000, "
                    + "settleTimeMs: 7000, keyGoodForMs: 8000, verifiedWithinMs: 9000, backend: 'bank', mostCostUsd: 0.5, tier: 'T2', policy: 'refund', "
                    + "requires: { kind: 'order', equal: { order: '/id' }, atMost: { order: '/most' }, otherwise: 'refuse' }, trusts: { receipt: '/all/*' } })";
        var expected = new EffectTool("pay", EffectClass.Keyed)
        {
            Scope = ["order"],
            Key = "3",
            Once = true,
            Major = 2,
            MostCalls = 4,
            Timeout = TimeSpan.FromSeconds(5),
            OncePer = TimeSpan.FromSeconds(6),
            SettleTime = TimeSpan.FromSeconds(7),
            KeyGoodFor = TimeSpan.FromSeconds(8),
            VerifiedWithin = TimeSpan.FromSeconds(9),
            Backend = "bank",
            MostCostUsd = 0.5m,
            Tier = "T2",
            Policy = "refund",
            Requires = new("order")
            {
                Equal = { ["order"] = "/id" },
                AtMost = { ["order"] = "/most" },
                Otherwise = WithoutFact.Refuse,
            },
            Trusts = [("receipt", "/all/*")],
        };

        await new SourceTrial(programs[sdk], source) { Configure = settings => settings with { InPlaceOfCall = Capture } }.RunAsync();

        JsonSerializer.Serialize(received).ShouldBe(JsonSerializer.Serialize(expected));
        received!.Trusts.ShouldBe(expected.Trusts);
        // A new option of the engine must join this test. The header is set by a handler that only .NET has.
        // EveryCall is for a model's tools, so the SDKs' tests of the adapters pass it.
        var usual = JsonSerializer.SerializeToElement(new EffectTool("other"));
        JsonSerializer
            .SerializeToElement(expected)
            .EnumerateObject()
            .Where(option => JsonElement.DeepEquals(option.Value, usual.GetProperty(option.Name)))
            .Select(option => option.Name)
            .ShouldBe([nameof(EffectTool.EveryCall), nameof(EffectTool.KeyHeader)]);

        Exception Capture(EffectIntent intent)
        {
            received = intent.Tool;
            return new PermanentFailure("Captured.");
        }
    }

    [Theory, MemberData(nameof(Sdks))]
    public void Passes_every_option_of_an_agent_to_the_engine(string sdk)
    {
        var options = programs[sdk].OptionsOf("configured");

        (options.Concurrency, options.Definition, options.WaitInPlace).ShouldBe((3, "second", TimeSpan.FromSeconds(4)));
        (options.RetryUnknown, options.KeepModelAnswers, options.KeepPrompts).ShouldBe((true, true, true));
        (options.Owner, options.Contact, options.Purpose).ShouldBe(("billing", "billing@example.com", "Pays."));
        options.ContinuesFrom.ShouldBe(["first"]);
        options.UnguardedIfContained.ShouldBe(["search"]);
        options.Tools.ShouldBe([new("pay", EffectClass.Keyed)]);
    }

    private static Task<IReadOnlyList<JournalRecord>> RecordsAsync(SourceTrial trial) => trial.Journal.LoadAsync(CancellationToken.None);

    private static async Task<string[]> WarningsAsync(SourceTrial trial) =>
        [.. (await RecordsAsync(trial)).Where(record => record.Tool == JournalKind.WarningTool).Select(record => record.Detail!)];

    private SourceTrial Trial(string sdk, Statement statement, ReleaseDefaults defaults) =>
        Trial(sdk, SourceText.Of("python", [statement]), SourceText.Of("typescript", [statement]), defaults);

    private SourceTrial Trial(string sdk, string python, string typeScript, ReleaseDefaults? defaults = null) =>
        new(programs[sdk], sdk == "python" ? python : typeScript)
        {
            Configure = settings => settings with { DefaultsOfNewStep = defaults ?? ReleaseDefaults.Newest },
        };

    public sealed class Programs : IAsyncLifetime
    {
        private readonly Dictionary<string, RemoteProgram> started = [];

        internal RemoteProgram this[string sdk] => started[sdk];

        public async ValueTask InitializeAsync()
        {
            foreach (var sdk in Sdk.Names.Select(row => row.Data))
                started[sdk] = await RemoteProgram.StartAsync(Sdk.Named(sdk).Differential);
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var program in started.Values)
                await program.DisposeAsync();
        }
    }
}
