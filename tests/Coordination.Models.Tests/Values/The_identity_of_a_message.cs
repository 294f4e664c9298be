using System.Text.Json;

namespace Coordination.Models.Tests.Values;

/// <summary>A turn's idempotency keys derive from it, so another program must get the same one for the same message.</summary>
public sealed class The_identity_of_a_message
{
    private static readonly Payment Typed = new(
        new DateTimeOffset(2027, 1, 2, 3, 4, 0, TimeSpan.Zero),
        [new Item(Guid.Parse("0a1b2c3d-0000-4000-8000-00000000000f"))]
    );

    [Theory]
    [InlineData("""{"due":"2027-01-02T03:04:00+00:00","items":[{"id":"0a1b2c3d-0000-4000-8000-00000000000f"}]}""")]
    [InlineData("""{"due":"2027-01-02T03:04:00Z","items":[{"id":"0a1b2c3d-0000-4000-8000-00000000000f"}],"note":null}""")]
    [InlineData("""{"due":"2027-01-02T03:04:00.000Z","items":[{"id":"0a1b2c3d-0000-4000-8000-00000000000f","note":null}]}""")]
    [InlineData("""{"items":[{"id":"0A1B2C3D-0000-4000-8000-00000000000F"}],"due":"2027-01-02T03:04:00.000000+00:00"}""")]
    public void Is_the_same_however_a_language_writes_nulls_times_and_ids(string json) =>
        IdentityOf(json).ShouldBe(InputIdentity.HashesOf(Typed, typeof(Payment))[0]);

    [Theory]
    [InlineData("2027-01-02T03:04:00.10Z", "2027-01-02T03:04:00.01Z")]
    [InlineData("2027-01-02T03:04:10Z", "2027-01-02T03:04:01Z")]
    [InlineData("2027-01-02T03:04:00Z", "2027-01-02T03:04:00")]
    [InlineData("2027-01-02T03:04:00Z", "2027-01-02T03:04:00+01:00")]
    [InlineData("Refund", "refund")]
    public void Differs_for_another_time_or_text(string one, string other) =>
        IdentityOf($$"""{"value":"{{one}}"}""").ShouldNotBe(IdentityOf($$"""{"value":"{{other}}"}"""));

    [Fact]
    public void Keeps_the_nulls_of_an_array() => IdentityOf("[null,1]").ShouldNotBe(IdentityOf("[1]"));

    private static string IdentityOf(string json) => InputIdentity.HashesOf(JsonElement.Parse(json), typeof(JsonElement))[0];

    public sealed record Payment(DateTimeOffset Due, Item[] Items, string? Note = null);

    public sealed record Item(Guid Id, string? Note = null);
}
