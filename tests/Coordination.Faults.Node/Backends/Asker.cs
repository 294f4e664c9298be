using Coordination.Faults.Node.Outside;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Faults.Node.Backends;

/// <summary>The input of an asker.</summary>
/// <param name="Calls">How often to call the model.</param>
/// <param name="Backends">The backend of the model, and that of its fallback. Without any, the endpoint is undeclared.</param>
internal sealed record Questions(int Calls, string[] Backends);

/// <summary>Calls a model repeatedly and returns its last answer. This file is also compiled against releases, so it uses only their API.</summary>
internal sealed class Asker(Models models, Func<Models, Questions, IChatClient> choose) : IAgent<Questions, string>
{
    public const string AgentType = "asker";
    public const string Model = "gpt-4.1";

    public static void Add(IServiceCollection services, Uri provider, int slots, Func<Models, Questions, IChatClient>? choose = null)
    {
        services.AddSingleton(_ => new Models(provider));
        services.AddSingleton(choose ?? ((models, _) => models.Named(Model)));
        services.AddAgent<Asker>(AgentType, agent => agent.Concurrency = slots);
    }

    public async Task<string> ExecuteAsync(Questions input, AgentContext context, CancellationToken cancellationToken)
    {
        using var model = choose(models, input);
        var answer = "";
        for (var number = 0; number < input.Calls; number++)
        {
            answer = (await Models.AskAsync(context, model, number)).Text;
        }

        return answer;
    }
}
