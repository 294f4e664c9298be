using MassTransit;

namespace Claims.Letters;

public static class LettersServices
{
    /// <summary>Adds the team's consumers to a bus with any transport.</summary>
    public static void AddLetters(this IBusRegistrationConfigurator bus) => bus.AddConsumer<DeadLetterWriter>();
}
