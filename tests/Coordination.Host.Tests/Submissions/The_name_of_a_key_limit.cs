using Coordination.Client;
using Coordination.Workers;

namespace Coordination.Host.Tests.Submissions;

[Trait("req", "BKP-02")]
public sealed class The_name_of_a_key_limit
{
    [Fact]
    public void Is_refused_if_its_key_is_longer_than_any_run_s()
    {
        QueueNames.Fault(AdmissionScope.Key, $"import/default/{new string('k', 100)}").ShouldBeNull();
        QueueNames.Fault(AdmissionScope.Key, $"import/default/{new string('k', 101)}").ShouldNotBeNull().ShouldContain("SHA-256");
    }

    private static readonly string[] Texts =
    [
        "a",
        "a*",
        "*",
        "a%2A",
        "%",
        "a/b",
        "a%2Fb",
        "a/default/a",
        "default/a",
        " a",
        "a ",
        "a\n",
        "'\"",
        "ä😀",
    ];

    private static readonly string[] Names =
    [
        .. from workflow in Texts from key in Texts.Append(null) select QueueNames.Of(AdmissionScope.Key, workflow, "default", key),
    ];

    [Fact]
    public void Can_be_written_for_any_workflow_and_key_and_covers_only_those()
    {
        var limits = Names.Select(Limit).ToList();

        foreach (var name in Names)
            AdmissionRules.Covering($"key:{name}", limits).ShouldHaveSingleItem().Id.ShouldBe($"key:{name}");
    }

    [Fact]
    public void With_a_star_after_a_workflow_covers_all_its_keys_and_no_other_workflow() =>
        Names.Where(name => AdmissionRules.Covering($"key:{name}", [Limit("a/*")]).Any()).ShouldBe(Names.Take(Texts.Length + 1));

    [Fact]
    public void Holds_the_longest_workflow_and_key() =>
        Limit(QueueNames.Of(AdmissionScope.Key, new('\u0085', 100), new('t', 64), new('\u0085', 100))).AtOnce.ShouldBe(1);

    private static AdmissionLimit Limit(string name) => AdmissionClient.LimitOf(AdmissionScope.Key, name, new() { AtOnce = 1 });
}
