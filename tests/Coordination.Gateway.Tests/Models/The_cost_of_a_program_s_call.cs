using System.Text.Json;
using Coordination.Workers;
using Microsoft.Extensions.AI;

namespace Coordination.Gateway.Tests.Models;

public sealed class The_cost_of_a_program_s_call
{
    [Theory]
    [InlineData("message", false)]
    [InlineData("code_interpreter_call", true)]
    [InlineData("image_generation_call", true)]
    [InlineData("file_search_call", true)]
    public void Is_partial_if_the_provider_has_run_a_tool_that_it_bills_apart(string item, bool isPartial)
    {
        var reader = new AnswerReader(WireFormat.Responses);
        reader.ReadWhole(
            JsonElement.Parse($$$"""{"status":"completed","output":[{"type":"{{{item}}}"}],"usage":{"input_tokens":9,"output_tokens":1}}""")
        );
        var end = reader.End();

        ProviderUsage.Read(new[] { end }.ToChatResponse(), [end.RawRepresentation!], http: null)!.HasUnpricedParts.ShouldBe(isPartial);
    }
}
