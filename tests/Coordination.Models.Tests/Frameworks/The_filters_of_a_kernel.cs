using Coordination.Testing.Providers;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.SemanticKernel;
using KernelCall = Microsoft.SemanticKernel.FunctionInvocationContext;

#pragma warning disable SKEXP0001 // AsKernelFunction and UseKernelFunctionInvocation are experimental.

namespace Coordination.Models.Tests.Frameworks;

public sealed class The_filters_of_a_kernel
{
    private static readonly Reply[] Payments =
    [
        Reply.ToolCall("shop_refund", """{"cents":5000}"""),
        Reply.ToolCall("shop_refund", """{"cents":70}"""),
        Reply.ToolCall("shop_refund", """{"cents":6000}"""),
    ];

    private readonly Shop shop = new();

    [Theory, InlineData(false), InlineData(true)]
    public async Task Deny_a_payment_before_and_after_a_suspension(bool isAutoFilter)
    {
        await using var provider = Shop.Provider(Payments);

        var run = await Replayed.RunAsync(context =>
        {
            var refund = context.Tool(AIFunctionFactory.Create(shop.Pay, "refund"), Shop.Refund, new ToolApproval(() => true));
            return TalkAsync(KernelOf(context, provider.Client(WireFormat.OpenAIChat), [refund]), isAutoFilter);
        });

        shop.Refunds.ShouldBe([70]);
        (run.Questions, run.Warnings.Count, provider.Requests.Count).ShouldBe((1, 0, 4));
        run.Output.ShouldMatch("denied.*paid 70.*denied");
    }

    [Fact]
    public async Task Can_ask_a_person_about_each_method_of_a_plugin()
    {
        await using var provider = Shop.Provider(Payments);

        var run = await Replayed.RunAsync(context =>
        {
            var plugin = KernelPluginFactory.CreateFromObject(new Till(shop), "till");
            var refund = context.Tool(plugin["refund"].Clone(), Shop.Refund);
            var kernel = KernelOf(context, provider.Client(WireFormat.OpenAIChat), [refund]);
            kernel.FunctionInvocationFilters.Add(new Approval(context));
            return AskAsync(kernel);
        });

        run.Questions.ShouldBe(3);
        shop.Refunds.ShouldBe([5000, 70, 6000]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Make_a_tool_loop_refuse_the_kernel(bool isAutoFilter)
    {
        await using var provider = Shop.Provider(Payments);

        var failure = await Replayed.FailureAsync(context => TalkAsync(OnToolLoop(context, provider), isAutoFilter));

        failure.ShouldContain("UseKernelFunctionInvocation");
        provider.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Are_not_bypassed_in_a_stream_or_by_a_tool_loop_below_the_kernel_s_own()
    {
        await using var provider = Shop.Provider(Payments);

        await Replayed.FailureAsync(async context =>
        {
            var kernel = KernelOf(context, context.ToolLoop(provider.Client(WireFormat.OpenAIChat)), [shop.RefundTool(context)]);
            kernel.FunctionInvocationFilters.Add(new Limit());
            var settings = new PromptExecutionSettings { FunctionChoiceBehavior = FunctionChoiceBehavior.Auto() };
            return string.Concat(await kernel.InvokePromptStreamingAsync<string>("Go.", new(settings)).ToListAsync());
        });

        provider.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Mark_a_run_on_a_tool_loop_under_older_defaults()
    {
        await using var provider = Shop.Provider();

        var run = await Replayed.RunAsync(context => TalkAsync(OnToolLoop(context, provider), isAutoFilter: false), "0.6");

        run.Warnings.ShouldHaveSingleItem().ShouldContain("filters");
    }

    [Fact]
    public async Task Are_like_manual_invocation_which_a_tool_loop_would_also_bypass()
    {
        await using var provider = Shop.Provider(Payments);

        await Replayed.FailureAsync(context => AskAsync(OnToolLoop(context, provider), autoInvoke: false));

        shop.Refunds.ShouldBeEmpty();
    }

    [Fact]
    public async Task Do_not_replace_an_approval_that_the_kernel_s_loop_cannot_see()
    {
        await using var provider = Shop.Provider(Payments);

        var failure = await Replayed.FailureAsync(context =>
            AskAsync(KernelOf(context, provider.Client(WireFormat.OpenAIChat), [new ApprovalRequiredAIFunction(shop.RefundTool(context))]))
        );

        failure.ShouldContain("ToolApproval");
        shop.Refunds.ShouldBeEmpty();
    }

    [Fact]
    public async Task Do_not_make_a_plugin_safe_that_is_not_wrapped()
    {
        await using var provider = Shop.Provider(Payments);

        var failure = await Replayed.FailureAsync(context =>
        {
            var kernel = KernelOf(context, provider.Client(WireFormat.OpenAIChat), []);
            kernel.Plugins.AddFromObject(new Till(shop), "till");
            return AskAsync(kernel);
        });

        failure.ShouldContain("'till_refund'");
    }

    [Fact]
    public async Task Are_absent_from_a_kernel_whose_functions_a_tool_loop_calls_with_that_kernel()
    {
        await using var provider = Shop.Provider(Reply.ToolCall("own_count"));
        await using var services = new ServiceCollection().AddSingleton(new Kernel()).BuildServiceProvider();

        var run = await Replayed.RunAsync(
            context =>
            {
                var kernel = OnToolLoop(context, provider);
                kernel.Plugins.AddFromFunctions(
                    "own",
                    [KernelFunctionFactory.CreateFromMethod((Kernel own) => own.Plugins.Count, "count")]
                );
                return AskAsync(kernel);
            },
            services: services
        );

        run.Output.ShouldBe("Results: 2");
    }

    private static Kernel KernelOf(AgentContext context, IChatClient model, AIFunction[] tools)
    {
        var builder = Kernel.CreateBuilder();
        builder.Services.AddSingleton(context.Model(model).AsBuilder().UseKernelFunctionInvocation().Build());
        builder.Plugins.AddFromFunctions("shop", tools.Select(tool => tool.AsKernelFunction()));
        return builder.Build();
    }

    private static Task<string> TalkAsync(Kernel kernel, bool isAutoFilter)
    {
        if (isAutoFilter)
            kernel.AutoFunctionInvocationFilters.Add(new Limit());
        else
            kernel.FunctionInvocationFilters.Add(new Limit());
        return AskAsync(kernel);
    }

    private static async Task<string> AskAsync(Kernel kernel, bool autoInvoke = true)
    {
        var settings = new PromptExecutionSettings { FunctionChoiceBehavior = FunctionChoiceBehavior.Auto(autoInvoke: autoInvoke) };
        return $"{await kernel.InvokePromptAsync("Handle ticket 7.", new(settings))}";
    }

    private Kernel OnToolLoop(AgentContext context, ScriptedProvider provider)
    {
        var builder = Kernel.CreateBuilder();
        builder.Services.AddSingleton<IChatClient>(context.ToolLoop(provider.Client(WireFormat.OpenAIChat)));
        builder.Plugins.AddFromFunctions("shop", [shop.RefundTool(context).AsKernelFunction()]);
        return builder.Build();
    }

    private sealed class Till(Shop shop)
    {
        [KernelFunction("refund")]
        public string Refund(int cents) => shop.Pay(cents);
    }

    private sealed class Approval(AgentContext context) : IFunctionInvocationFilter
    {
        public async Task OnFunctionInvocationAsync(KernelCall call, Func<KernelCall, Task> next)
        {
            if (call.Function.PluginName is null || await context.AskPersonAsync<bool>("pay", new($"Pay {call.Arguments["cents"]}?")))
                await next(call);
        }
    }

    private sealed class Limit : IFunctionInvocationFilter, IAutoFunctionInvocationFilter
    {
        public async Task OnFunctionInvocationAsync(KernelCall call, Func<KernelCall, Task> next)
        {
            if (IsTooMuch(call.Arguments))
                call.Result = new(call.Function, "denied");
            else
                await next(call);
        }

        public async Task OnAutoFunctionInvocationAsync(AutoFunctionInvocationContext call, Func<AutoFunctionInvocationContext, Task> next)
        {
            if (IsTooMuch(call.Arguments!))
                call.Result = new(call.Function, "denied");
            else
                await next(call);
        }

        private static bool IsTooMuch(KernelArguments arguments) => arguments.TryGetValue("cents", out var cents) && $"{cents}".Length > 3;
    }
}
