namespace Coordination.Gateway.Tests.Tools;

public sealed class The_address_of_a_model_client
{
    [Theory, InlineData(""), InlineData("/"), InlineData("?key=secret")]
    public async Task Chooses_the_backend_with_that_URL_and_its_key(string ending)
    {
        await using var host = await BareHost.StartAsync(agent => CallAsync(agent, $"{agent.Provider}".TrimEnd('/') + ending));

        (await host.RunAsync()).Output.ShouldBe("answered");
        host.Provider.Requests.ShouldHaveSingleItem().Headers["Authorization"].ShouldBe("Bearer main-key");
    }

    [Fact]
    public async Task Gets_no_request_unless_a_backend_has_it()
    {
        await using var host = await BareHost.StartAsync(agent =>
            CallAsync(agent, $"http://ann:secret@{agent.Provider.Authority}/other?key=secret")
        );

        var output = (await host.RunAsync()).Output!;

        output.ShouldContain($"no model backend at http://{host.Provider.Endpoint.Authority}/other. Set COORDINATION_MODEL_NAME_URL");
        output.ShouldNotContain("secret");
        host.Provider.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Must_not_fit_two_backends()
    {
        await using var host = await BareHost.StartAsync(agent => CallAsync(agent, $"{agent.Provider}"), otherBackend: "SPARE");

        (await host.RunAsync()).Output!.ShouldContain("main, spare. Name one in the option backend.");
        host.Provider.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Must_be_an_HTTP_URL()
    {
        await using var host = await BareHost.StartAsync(agent => CallAsync(agent, "main"));

        (await host.RunAsync()).Output.ShouldBe("'address' must be a base URL with http or https.");
    }

    private static async Task<string> CallAsync(BareAgent agent, string address) =>
        (await agent.ModelAsync(address: address)).Member("error")?.Text("message") ?? "answered";
}
