namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD010.</summary>
[Trait("tier", "ci")]
public sealed class A_change_inside_a_function
{
    [Theory]
    [InlineData("""var fee = 0; await context.Effect("e", Keyed, null, async (_, _) => { fee = await bank.Get(); }); return 100 - fee;""")]
    [InlineData(
        """var fee = 0; await context.Read("r", null, async _ => fee = 30); await context.Effect("e", Keyed, null, (_, _) => bank.Pay(fee));"""
    )]
    [InlineData(
        """var fee = 0; await context.Effect("e", Keyed, null, Quote); return fee; async Task Quote(string k, CancellationToken t) => fee += 30;"""
    )]
    [InlineData(
        """await context.Effect("e", Keyed, null, Quote); return fee;""",
        "int fee; async Task Quote(string k, CancellationToken t) => fee = 30;"
    )]
    [InlineData(
        "await Load(context); return Fee;",
        """int Fee { get; set; } Task Load(AgentContext c) => c.Read("r", null, async _ => Fee = 30);"""
    )]
    [InlineData(
        """await context.Read("r", null, async _ => Fee = 30); return Fee;""",
        "int fee; int Fee { get => fee; set => fee = value; }"
    )]
    [InlineData("""await context.Read("r", null, async _ => fee = 30); return fee;""", "static int fee;")]
    [InlineData("""var id = 0; await context.Transaction<Ledger>("t", null, async (l, _) => { id = l.Accounts.Count(); }); return id;""")]
    [InlineData("""var seen = new List<int>(); await context.Read("r", null, async _ => { seen.Add(1); return 1; }); return seen.Count;""")]
    [InlineData("""var seen = new Dictionary<int, int>(); await context.Read("r", null, async _ => seen[1] = 2); return new { seen };""")]
    [InlineData(
        """var text = new System.Text.StringBuilder(); await context.Read("r", null, async _ => { text.Append(1); return 1; }); return $"{text}";"""
    )]
    [InlineData("""await context.Effect("e", Keyed, null, async (_, _) => order.Paid = true); return order;""")]
    [InlineData(
        """foreach (var line in order.Lines) await context.Read("r", line, async _ => line.Shipped = true); return order.Lines.All(l => l.Shipped);"""
    )]
    [InlineData(
        """await Task.WhenAll(order.Lines.Select(line => context.Read("r", line, async _ => line.Shipped = true))); return order;"""
    )]
    [InlineData("""var n = 0; await context.Read("r", null, async _ => { Interlocked.Increment(ref n); return 1; }); return n;""")]
    [InlineData("""var n = 0; await context.Read("r", null, async _ => int.TryParse("1", out n)); return n;""")]
    [InlineData("""int a = 0, b; await context.Read("r", null, async _ => { (a, b) = (1, 2); return 1; }); return a;""")]
    [InlineData("""var sum = 0; foreach (var line in order.Lines) await context.Read("r", line, async _ => sum += line.Cents);""")]
    [InlineData("""var cart = new Cart(); await context.Effect("e", Keyed, null, async (_, _) => cart.Add(9)); return cart.Total;""")]
    [InlineData("""await context.Effect("e", Keyed, null, async (_, _) => basket.Add(9)); return basket.Total;""")]
    [InlineData(
        "var fee = 0; await Steps.Do(context, async () => fee = 30); return fee;",
        """static class Steps { public static Task Do(AgentContext c, Func<Task> f) => c.Effect("e", Keyed, null, (_, _) => f()); }"""
    )]
    [InlineData(
        "var quote = new Quote(context); await quote.Load(); return quote.Fee;",
        """class Quote(AgentContext c) { public int Fee; public Task Load() => c.Read("r", null, async _ => Fee = 30); }"""
    )]
    [InlineData(
        "await step.Run(order, context); return order.Paid;",
        """IStep step; interface IStep { Task Run(Order o, AgentContext c); } class Pay : IStep { public Task Run(Order o, AgentContext c) => c.Read("r", null, async _ => o.Paid = true); }"""
    )]
    [InlineData("""await context.Effect("e", Keyed, null, async (_, _) => order.Invoice.MarkPaid()); return order.Invoice.IsPaid;""")]
    [InlineData(
        "_ = 0;",
        """static void Add(Func<AgentContext, Task<int>> agent) => Add(async c => { var fee = 0; await c.Read("r", null, async _ => fee = 30); return fee; });"""
    )]
    [InlineData(
        """var paid = false; try { await context.Effect("e", Keyed, null, async (_, _) => paid = true); } catch (EffectFailure) { if (paid) throw; }"""
    )]
    [InlineData(
        "_ = 0;",
        """class Seat(IBank b) : IAgent<int, int>, ICompensatingAgent<int, int> { int id; public Task<int> ExecuteAsync(int i, AgentContext c, CancellationToken t) => c.Effect("e", Keyed, null, async (_, _) => id = await b.Get()); public Task CompensateAsync(int i, int o, AgentContext c, CancellationToken t) => c.Effect("u", Keyed, null, (_, _) => b.Pay(id)); }"""
    )]
    [InlineData(
        "_ = 0;",
        """static Delegate Make() { return Run; async Task<int> Run(AgentContext c) { var fee = 0; await c.Read("r", null, async _ => fee = 30); return fee; } }"""
    )]
    [InlineData(
        "_ = 0;",
        """static Delegate Make() => async (AgentContext c) => { var fee = 0; await c.Read("r", null, async _ => fee = 30); return fee; };"""
    )]
    [InlineData(
        "_ = 0;",
        """static async Task<int> InALibrary(AgentContext c) { var fee = 0; await c.Read("r", null, async _ => fee = 30); return fee; }"""
    )]
    public Task Is_reported_if_the_agent_or_a_later_function_uses_it(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD010", "Return the value from the function");

    [Theory]
    [InlineData(
        """var cart = new List<int>(); context.ReadTool(() => cart.Sum()); context.Tool(AIFunctionFactory.Create((int c) => cart.Add(c)), new("add"));"""
    )]
    [InlineData(
        """var cart = new Cart(); await context.ToolLoop(model).GetResponseAsync("", new() { Tools = [AIFunctionFactory.Create(cart.Add), AIFunctionFactory.Create(cart.Checkout)] });"""
    )]
    [InlineData(
        """var cart = new Cart(); await context.ToolLoop(model).GetResponseAsync("", new() { Tools = [context.ReadTool(cart.Add)] }); return cart.Total;"""
    )]
    [InlineData("var sum = 0; context.UnrecordedTool(() => sum); context.ReadTool((int cents) => { sum += cents; });")]
    [InlineData("""var calls = 0; context.ReadTool(() => ++calls > 3 ? "enough" : "more");""")]
    [InlineData(
        "var builder = Kernel.CreateBuilder(); builder.Services.AddSingleton<IChatClient>(context.ToolLoop(model)); builder.Plugins.AddFromObject(new Cart());"
    )]
    [InlineData(
        "var sum = 0; AIFunction[] all = [AIFunctionFactory.Create((int c) => { sum += c; })]; var tools = all.Select(f => context.Tool(f, new(f.Name))); return sum;"
    )]
    public Task Is_reported_in_a_tool(string code) => new AnalyzedAgent(code).ShouldReportAsync("COORD010", "context.UnrecordedTool");

    [Fact]
    public Task Is_reported_after_helpers_that_are_too_many_to_expand() =>
        new AnalyzedAgent(
            """F0(); F0(); var fee = 0; await context.Read("r", null, async _ => fee = 30); return fee;""",
            string.Concat(Enumerable.Range(0, 30).Select(n => $"int F{n}() => F{n + 1}() + F{n + 1}() + F{n + 1}() + F0();"))
                + "int F30() => 1;"
        ).ShouldReportAsync("COORD010", "'fee'");

    [Fact]
    public Task Is_reported_in_a_scoped_service_that_a_later_function_uses() =>
        new AnalyzedAgent("context.ReadTool(basket.Add); context.ReadTool(basket.Checkout);")
        {
            Registration = "builder.Services.AddScoped<Cart>();",
        }.ShouldReportAsync("COORD010", "Domain.cs(");

    [Theory]
    [InlineData(
        """var fee = await context.Read("r", null, async _ => { var sum = 0; var all = new List<int>(); all.Add(sum++); return all.Sum(); }); return fee;"""
    )]
    [InlineData("""var fee = 0; fee = await context.Read("r", null, async _ => fee = 30); return fee;""")]
    [InlineData(
        """var tries = 0; await context.Effect("e", Keyed, null, async (_, _) => { if (++tries < 3) await bank.Pay(); }); log.LogInformation("{N}", tries);"""
    )]
    [InlineData(
        """var all = new List<int>(); foreach (var line in order.Lines) all.Add(await context.Read("r", line, _ => bank.Get(line))); return all;"""
    )]
    [InlineData("context.ReadTool(basket.Add); context.ReadTool(basket.Checkout);")]
    [InlineData("""await context.Effect("e", Keyed, order, async (_, _) => order.Paid = true); return order.Id;""")]
    [InlineData(
        """foreach (var line in order.Lines) await context.Read("r", line, async _ => line.Shipped = true); return order.Lines.Sum(l => l.Cents);"""
    )]
    [InlineData(
        """await context.Read("a", null, _ => Token()); await context.Read("b", null, _ => Token());""",
        """string token; async Task<string> Token() => token ??= $"{await bank.Get()}";"""
    )]
    [InlineData(
        """await context.Read("a", null, _ => Token()); await context.Read("b", null, _ => Token());""",
        """string token; async Task<string> Token() { if (token is null) token = $"{await bank.Get()}"; return token; }"""
    )]
    [InlineData(
        """int last; await context.Read("a", null, async _ => { last = 1; return last; }); await context.Read("b", null, async _ => { last = 2; return last; });"""
    )]
    [InlineData("""var fee = 0; if (order.Paid) await context.Read("r", null, async _ => fee = 30); else return fee;""")]
    [InlineData(
        """await context.Read("r", null, async _ => { var cart = new Cart(); cart.Add(1); return cart.Total; }); return new Cart().Total;"""
    )]
    [InlineData(
        """await context.Effect("e", Keyed, null, async (_, _) => { db.Payouts.Add(new()); await db.SaveChangesAsync(); }); await context.Read("r", null, _ => db.Payouts.CountAsync());"""
    )]
    [InlineData(
        """await context.Read("r", null, async _ => Twice(order.Lines.Count)); return order;""",
        "static int Twice(int n) { n *= 2; return n; }"
    )]
    [InlineData(
        """var n = 0; await context.WithTimeoutAsync("t", TimeSpan.Zero, async _ => n = await context.Read("r", null, _ => bank.Get())); return n;"""
    )]
    [InlineData(
        """await context.Read("a", null, _ => Rate(1)); await context.Read("b", null, _ => Rate(2));""",
        "Dictionary<int, int> rates = []; async Task<int> Rate(int day) { if (!rates.TryGetValue(day, out var rate)) rates[day] = rate = await bank.Get(); return rate; }"
    )]
    [InlineData("""var n = 0; using (context.Unrecorded()) await context.Read("r", null, async _ => n++); return n;""")]
    [InlineData(
        """var cart = new Cart(); await context.ToolLoop(model).GetResponseAsync("", new() { Tools = [context.UnrecordedTool(cart.Add), context.UnrecordedTool(AIFunctionFactory.Create(cart.Add))] }); return cart.Total;"""
    )]
    [InlineData(
        "_ = 0;",
        """static async Task<int> Test(TestAgentContext c) { var calls = 0; await c.Read("r", null, async _ => calls++); return calls; }"""
    )]
    [InlineData("var n = 0; context.ReadTool((int cents) => { cents += n; return cents; });")]
    [InlineData(
        """await context.Transaction("t", null, async (Ledger l, CancellationToken t) => { var a = await l.Accounts.FirstAsync(); a.Balance--; return a; }, a => a.Balance);"""
    )]
    public Task Is_accepted_if_no_replay_can_miss_it(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldPassAsync();
}
