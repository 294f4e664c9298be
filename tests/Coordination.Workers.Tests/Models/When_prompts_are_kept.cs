using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.AI;

namespace Coordination.Workers.Tests.Models;

[Trait("req", "TRC-06")]
public sealed class When_prompts_are_kept : IDisposable
{
    private static readonly ChatOptions Options = new()
    {
        Instructions = "Be brief.",
        Temperature = 0.5f,
        Tools = [AIFunctionFactory.Create((int order) => order, "price", "Looks up a price.").AsDeclarationOnly()],
    };

    private readonly MemoryJournal journal = new(TimeProvider.System);
    private readonly ScriptedModel model = new(contextTokens: 1);

    public void Dispose() => model.Dispose();

    [Fact]
    public async Task Each_message_is_stored_once_across_attempts_parallel_conversations_and_trimmed_histories()
    {
        async Task TalkAsync(IChatClient client, string name, int turns)
        {
            List<ChatMessage> history = [];
            for (var turn = 0; turn < turns; turn++)
            {
                history.Add(new(ChatRole.User, $"<{name} {turn}> {new string('é', 4_000)}"));
                var answer = await client.GetResponseAsync([history[0], .. history.Skip(1).TakeLast(20)], Options);
                history.AddMessages(answer);
                await Task.Yield();
            }
        }

        foreach (var turns in (int[])[10, 30])
        {
            using var client = await AttemptAsync();
            await client.GetResponseAsync("Begin.", Options);
            await Task.WhenAll(TalkAsync(client, "a", turns), TalkAsync(client, "b", turns));
        }

        var intents = await IntentsAsync();
        intents.Count.ShouldBe(61);
        var stored = string.Concat(intents.Select(intent => Encoding.UTF8.GetString(intent.Args!)));
        foreach (var text in Enumerable.Range(0, 30).SelectMany(turn => (string[])[$"<a {turn}>", $"<b {turn}>", "Be brief.", "a price."]))
        {
            stored.AsSpan().Count(text).ShouldBe(1, text);
        }

        var prompts = JournaledPrompts.Of(intents);
        foreach (var intent in intents)
        {
            PromptHash.Hash(JsonObject.Create(prompts.Find(intent.Key!).ToJson()!.Value)!).ShouldBe(intent.ArgsHash);
        }
    }

    [Fact]
    public async Task A_retry_does_not_store_the_prompt_again()
    {
        model.Answer = (turn, _) => turn == 1 ? throw new HttpRequestException("Lost.") : new(ChatRole.Assistant, "ok");
        using var client = await AttemptAsync();
        await client.GetResponseAsync(new string('x', 100_000));

        var intents = await IntentsAsync();
        intents.Select(intent => intent.Args!.Length / 1_000).ShouldBe([100, 0]);
        JournaledPrompts.Of(intents).Find(intents[1].Key!).Gap.ShouldBe(PromptGap.None);
    }

    [Fact]
    public async Task A_huge_message_is_left_out_and_the_others_are_kept()
    {
        using var client = await AttemptAsync();
        await client.GetResponseAsync([new(ChatRole.User, new string('x', 2_000_000)), new(ChatRole.User, "Sum it up.")]);

        var intent = (await IntentsAsync()).Single();
        var prompt = JournaledPrompts.Of([intent]).Find(intent.Key!);
        prompt.Gap.ShouldBe(PromptGap.TooLarge);
        prompt.Messages.First().OmittedBytes!.Value.ShouldBeGreaterThan(2_000_000);
        prompt.Messages.Last().Json.GetRawText().ShouldContain("Sum it up.");
    }

    [Theory]
    [InlineData("""{"model":"m","prompt":{"messages":[{"role":"user"}],"instructions":"Be brief."}}""", "None")]
    [InlineData("""{"model":"m"}""", "OptionOff")]
    [InlineData("""{"promptParts":[]}""", "TooLarge")]
    [InlineData("""{"promptParts":[{},{},["unknown",0,1]]}""", "Damaged")]
    [InlineData("""{"promptParts":[["ID",0,9223372036854775807]]}""", "Damaged")]
    [InlineData("""{"promptParts":[["ID",-1,3]]}""", "Damaged")]
    [InlineData("""{"promptParts":[["ID",0,3]]}""", "None")]
    [InlineData("""{"promptParts":[{},{},{"role":"\ud800"}]}""", "Damaged")]
    [InlineData("""{"promptParts":[{},7]}""", "Damaged")]
    [InlineData("""{"prompt":7}""", "Damaged")]
    [InlineData("{", "Damaged")]
    public void A_record_gives_its_prompt_or_the_reason_why_not(string args, string gap)
    {
        var prompts = new JournaledPrompts();
        var first = prompts.Add(Intent("""{"promptParts":[{},{},{"role":"user"}]}"""))!;

        prompts.Add(Intent(args.Replace("ID", JournaledPrompts.IdOf(first.Parts), StringComparison.Ordinal)));

        $"{prompts.Find("key").Gap}".ShouldBe(gap);
        (prompts.Find("key").ToJson() is null).ShouldBe(gap != "None");
        prompts.Find("other").Gap.ShouldBe(PromptGap.Removed);
    }

    [Fact]
    public void References_that_double_a_prompt_again_and_again_are_cut_off()
    {
        var prompts = new JournaledPrompts();
        var prompt = prompts.Add(Intent("""{"promptParts":[{},{}]}"""))!;
        for (var i = 0; i < 20 && !prompt.IsEmpty; i++)
        {
            object[] all = [JournaledPrompts.IdOf(prompt.Parts), 0, prompt.Parts.Count];
            prompt = prompts.Add(Intent(JsonSerializer.Serialize(new { promptParts = (object[])[all, all] })))!;
        }

        prompt.Gap.ShouldBe(PromptGap.Damaged);
    }

    private static JournalRecord Intent(string args) =>
        new()
        {
            RunId = Guid.Empty,
            Kind = JournalKind.Intent,
            StepId = "one",
            Attempt = 1,
            Epoch = 1,
            Worker = "test",
            At = DateTimeOffset.UnixEpoch,
            Tool = "model@1",
            Key = "key",
            Args = Encoding.UTF8.GetBytes(args),
        };

    private SessionSettings Settings { get; } = A_model_asked_by_a_step.Settings(tokenBudget: 60_000) with { KeepPrompts = true };

    private async Task<IChatClient> AttemptAsync()
    {
        var session = new EffectSession(Settings, journal);
        await session.ResumeAsync(CancellationToken.None);
        return new JournaledChatClient(model, session, price: null);
    }

    private async Task<List<JournalRecord>> IntentsAsync() =>
        [.. (await journal.LoadAsync(CancellationToken.None)).Where(record => record.Kind == JournalKind.Intent)];
}
