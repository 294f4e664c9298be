using System.Text;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Testing;
using Coordination.Workers.Tests.Models;
using CsCheck;
using Microsoft.Extensions.AI;

namespace Coordination.Workers.Tests.Effects;

[Trait("req", "IDM-02")]
public sealed class When_text_has_several_spellings
{
    /// <summary>The marks and composites of Unicode 15 to 17, which ICU may know and the pinned table does not.</summary>
    private static readonly (int First, int Last)[] Newer =
    [
        (0x897, 0x897),
        (0x1ACF, 0x1AFF),
        (0x105C0, 0x105FF),
        (0x10D40, 0x10D8F),
        (0x10EC0, 0x10EFF),
        (0x11380, 0x113FF),
        (0x11F00, 0x11F5F),
        (0x16100, 0x1613F),
        (0x16D40, 0x16D7F),
        (0x1E08F, 0x1E08F),
        (0x1E4D0, 0x1E6FF),
    ];

    [Fact]
    public void Every_character_is_normalized_as_by_ICU()
    {
        Spellings.Decomposed.Normalize().ShouldBe(Spellings.Composed, "This test needs ICU.");
        Enumerable
            .Range(0, 0x30000)
            .Where(code => Rune.IsValid(code) && code != 0xFFFE && !Newer.Any(range => code >= range.First && code <= range.Last))
            .Select(char.ConvertFromUtf32)
            .SelectMany(one => new[] { one, one.Normalize(NormalizationForm.FormD), $"a\u0301{one}\u0323" })
            .Where(text => Normal(text) != text.Normalize())
            .Take(10)
            .ShouldBeEmpty();
    }

    [Fact]
    public void Sequences_of_marks_and_jamo_are_normalized_as_by_ICU() =>
        Gen.String[
                Gen.Char[
                    "aes\u00E9\u1E69\u03B1\u212B\u0301\u0307\u0308\u0313\u0323\u0327\u0334\u0344\u0345\u09C7\u09BE\u09DF\u0DD9\u0DCF\u0DCA\u0F73\u1100\u1161\u11A7\u11A8\uAC00\uAC01"
                ],
                0,
                8
            ]
            .Sample(text => Normal(text) == text.Normalize(), iter: 20_000);

    [Fact]
    public void Noncharacters_and_lone_surrogates_are_accepted() => Normal("\uFFFEe\u0301\uD800").ShouldBe("\uFFFE\u00E9\uFFFD");

    [Fact]
    public async Task A_million_unordered_marks_take_no_quadratic_time()
    {
        var (above, below) = (new string('\u0301', 500_000), new string('\u0323', 500_000));

        var normal = await Task.Run(() => Normal(above + below)).WaitAsync(TimeSpan.FromSeconds(30));

        (normal == below + above).ShouldBeTrue();
    }

    [Fact]
    public async Task A_prompt_with_a_noncharacter_is_answered()
    {
        using var model = new ScriptedModel();
        (await new TestAgentContext().Model(model).GetResponseAsync("a\uFFFE")).Text.ShouldBe("ok");
    }

    [Theory, InlineData(Spellings.Composed), InlineData(Spellings.Decomposed)]
    public async Task Recorded_reads_and_model_responses_are_replayed(string spelling)
    {
        using var model = new ScriptedModel();
        List<ChatMessage> prompt = [new(ChatRole.User, Spellings.Decomposed)];
        var (journal, reads) = (new MemoryJournal(TimeProvider.System), 0);
        var first = new TestAgentContext(journal);
        await RunAsync(first);
        await first.Session.FlushAsync();
        var (asked, read) = (HashOf(PromptHash.Basic(prompt, options: null), spelling), HashOf(Spellings.Decomposed, spelling));
        var released = (await journal.LoadAsync(CancellationToken.None)).Select(record =>
            record.Tool == "model@1"
                ? record with
                {
                    ArgsHash = asked,
                    Key = first.EffectKey("model@1", asked, "1"),
                }
                : record with
                {
                    ArgsHash = read,
                    Key = first.EffectKey("read:find@1", read),
                }
        );

        await RunAsync(await new TestAgentContext(new MemoryJournal(TimeProvider.System, released)).NextAttemptAsync());

        (model.Prompts.Count, reads).ShouldBe((1, 1));

        async Task RunAsync(AgentContext context)
        {
            await context.Model(model).GetResponseAsync(prompt);
            await context.Read("find", Spellings.Decomposed, _ => Task.FromResult(++reads));
        }
    }

    [Theory, InlineData(Spellings.Composed), InlineData(Spellings.Decomposed)]
    public async Task An_approval_is_found(string spelling) =>
        (
            await TestAgentContext
                .WithAnswer("approval:" + Digest.Of($$"""pay with {"to":"{{spelling}}"}"""), true)
                .Questions.ApproveAsync("pay", new Dictionary<string, object?> { ["to"] = Spellings.Decomposed })
        ).ShouldBe(1);

    private static string HashOf(object value, string spelling) =>
        Spellings.Hash(CanonicalJson.Of(JsonSerializer.SerializeToElement(value)), spelling);

    private static string Normal(string text) =>
        JsonSerializer.Deserialize<string>(CanonicalJson.Of(JsonSerializer.SerializeToElement(text)))!;
}
