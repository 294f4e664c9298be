namespace Coordination.EndToEnd.Tests.Analysis;

/// <summary>COORD014.</summary>
[Trait("tier", "ci")]
public sealed class A_tool_in_the_loop_of_a_framework
{
    [Theory]
    [InlineData("new ChatClientAgent(context.Model(model), tools: [AIFunctionFactory.Create(bank.Pay), context.ReadTool(bank.Get)]);")]
    [InlineData(
        "var mail = AIFunctionFactory.Create(() => bank.Pay()); context.Model(model).AsAIAgent(tools: [new ApprovalRequiredAIFunction(mail)]);"
    )]
    [InlineData(
        "new ChatClientAgent(context.Model(model), new ChatClientAgentOptions { ChatOptions = new() { Tools = Tools() } });",
        "List<AITool> Tools() => [AIFunctionFactory.Create(bank.Pay)];"
    )]
    [InlineData(
        """var options = new ChatOptions { Tools = [] }; options.Tools.Add(AIFunctionFactory.Create(bank.Pay)); await context.Model(model).AsBuilder().UseFunctionInvocation().Build().GetResponseAsync("", options);"""
    )]
    [InlineData(
        "_ = 0;",
        "class Support(IChatClient chat, IBank b) : Coordination.AgentFramework.IAIAgentFactory { readonly AITool pay = AIFunctionFactory.Create(b.Pay); public AIAgent Create(AgentContext c) => new ChatClientAgent(c.Model(chat), tools: [pay]); }"
    )]
    [InlineData(
        "var builder = Kernel.CreateBuilder(); builder.Services.AddSingleton(context.Model(model).AsBuilder().UseKernelFunctionInvocation().Build()); builder.Plugins.AddFromType<Cart>();"
    )]
    public Task Is_reported_if_it_is_not_wrapped(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldReportAsync("COORD014", "context.Tool");

    [Theory]
    [InlineData("""new ChatClientAgent(context.Model(model), tools: [context.Tool(AIFunctionFactory.Create(bank.Pay), new("pay"))]);""")]
    [InlineData(
        "AIFunction[] all = [AIFunctionFactory.Create(bank.Get)]; new ChatClientAgent(context.Model(model), tools: [.. all.Select(f => context.ReadTool(f))]);"
    )]
    [InlineData(
        "AIFunction[] all = [AIFunctionFactory.Create(bank.Get)]; new ChatClientAgent(context.Model(model), tools: [.. all.Select(context.ReadTool)]);"
    )]
    [InlineData("new ChatClientAgent(context.ToolLoop(model), tools: [AIFunctionFactory.Create(bank.Pay)]);")]
    [InlineData("new ChatClientAgent(context.ToolLoop(context.Model(model)), tools: [AIFunctionFactory.Create(bank.Pay)]);")]
    [InlineData(
        """new ChatClientAgent(context.Model(model), tools: [AIFunctionFactory.Create(() => context.Effect("e", Keyed, null, (_, _) => bank.Pay()))]);"""
    )]
    [InlineData("new ChatClientAgent(context.Model(model), tools: [context.UnrecordedTool(AIFunctionFactory.Create(new Cart().Add))]);")]
    [InlineData(
        """new ChatClientAgent(context.Model(model), tools: [AIFunctionFactory.Create(bank.Get, "find")]);""",
        """void Configure(AgentOptions agent) => agent.Tools["find"] = EffectClass.Pure;"""
    )]
    [InlineData(
        """await context.Model(model).GetResponseAsync("", new() { Tools = [AIFunctionFactory.Create(bank.Pay).AsDeclarationOnly()] });"""
    )]
    public Task Is_accepted_if_its_calls_are_recorded(string code, string members = "") =>
        new AnalyzedAgent(code, members).ShouldPassAsync();
}
