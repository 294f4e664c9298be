using Claims.Contracts;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Claims.Assessment;

public static class AssessmentServices
{
    /// <summary>Adds the team's agents and voters. Your own <see cref="IChatClient"/> or <see cref="IMail"/> replaces the stand-in.</summary>
    public static IServiceCollection AddAssessment(this IServiceCollection services)
    {
        services.TryAddSingleton<IMail, LoggedMail>();
        services.TryAddSingleton<IChatClient, ScriptedModel>();
        services.TryAddSingleton(new ChatPrompt("You answer an insurer's customers. Look up the terms before you say what is covered."));
        services.AddModelPrice(ScriptedModel.Name, ModelPrice.FromUsd(2, 8));
        return services
            .AddAgent<ClaimAgent>(Agents.Claim)
            .AddAgent<ChatAgent>(Agents.Chat, agent => agent.KeepModelAnswers = true)
            .AddVoter<Reviewer>("coverage")
            .AddVoter<Reviewer>("fraud")
            .AddVoter<Reviewer>("pricing");
    }
}
