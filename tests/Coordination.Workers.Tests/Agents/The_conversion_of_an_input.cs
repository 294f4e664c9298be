using System.Text.Json;

namespace Coordination.Workers.Tests;

public sealed class The_conversion_of_an_input
{
    [Theory]
    [InlineData("a/{/id}", """{"id":"017"}""", """{"id":17}""", true)]
    [InlineData("a/{/id}", """{"id":"17"}""", """{"id":17.0}""", false)]
    [InlineData("a/{/id}", """{"id":"A"}""", """{"other":"a"}""", false)]
    [InlineData("a/{/account_id}", """{"account_id":"A"}""", """{"accountId":"a"}""", true)]
    [InlineData("a/{/To/Ids/1}", """{"To":{"Ids":["x"," y"]}}""", """{"to":{"ids":["x","y"]}}""", true)]
    [InlineData("a/{/id}", """{"id":"mine","ID":"theirs"}""", """{"id":"theirs"}""", true)]
    public void Is_refused_if_it_changes_the_name_of_a_lock(string template, string sent, string converted, bool isRefused) =>
        (InputConversion.LockFault([template], JsonElement.Parse(sent), JsonElement.Parse(converted)) is not null).ShouldBe(isRefused);

    [Theory]
    [InlineData("""{"cents":1,"Cents":999}""", """{"cents":999}""", true)]
    [InlineData("""{"to":[{"amount_cents":1,"amountCents":999}]}""", """{"to":[{"amountCents":999,"notes":[]}]}""", true)]
    [InlineData("""{"rates":{"a":1,"A":2}}""", """{"rates":{"a":1,"A":2},"notes":[]}""", false)]
    public void Is_not_approved_if_it_chooses_between_two_spellings_of_a_member(string sent, string converted, bool merges) =>
        InputConversion.MergesMembers(JsonElement.Parse(sent), JsonElement.Parse(converted)).ShouldBe(merges);
}
