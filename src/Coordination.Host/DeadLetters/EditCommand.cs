using System.CommandLine;
using Coordination.Host.CommandLine;
using Coordination.Host.Runs;
using Coordination.Host.Serving;
using Coordination.Monitor;
using Coordination.Persistence;

namespace Coordination.Host.DeadLetters;

/// <summary><c>dead-letters edit</c>: a new version with another body; the original is kept beside it.</summary>
internal static class EditCommand
{
    public static Command Build(Terminal terminal)
    {
        var id = DeadLetterOptions.Id();
        var body = new Option<string>("--body")
        {
            Description = "File with the new body, JSON in UTF-8; - reads standard input.",
            HelpName = "FILE",
            Required = true,
        };
        var by = DeadLetterOptions.By();
        var command = new Command(
            "edit",
            "Create a version with a new body and the same message id, validated against its contract. It is not sent until you retry it."
        )
        {
            id,
            body,
            by,
        }.WithExamples(
            "coordination dead-letters edit 17 --body fixed.json --by anna",
            "coordination dead-letters show 17 --json | jq .body | sed s/EURO/EUR/ | coordination dead-letters edit 17 --body -"
        );
        Invocation.Attach(
            command,
            terminal,
            async (invocation, cancellationToken) =>
            {
                var given = invocation.Arguments;
                var (number, file) = (given.GetValue(id), given.GetValue(body)!);
                var text = await InputFile.ReadAsync(file, terminal, FileLimits.DeadLetter, cancellationToken);
                await using var admin = await AdminClient.OpenAsync(invocation, cancellationToken);
                var letter = await admin.DeadLetters.FindAsync(number, cancellationToken);
                if (letter is not { State: LetterState.Open })
                    throw DeadLetterOptions.NotOpen(number);
                try
                {
                    await admin.ActAsync(
                        new OperationRequest
                        {
                            Kind = AuditKind.DeadLetterEdit,
                            Targets = [new OperationTarget { Letter = number }],
                            Parameters = new OperationParameters { Body = text },
                        },
                        given.GetValue(by)!,
                        cancellationToken
                    );
                }
                catch (CommandFailure failure) when (failure.InnerException is Refusal { Problems: { } problems })
                {
                    throw PlanFile.Rejected(
                        InputFile.NameOf(file),
                        [
                            .. problems.Select(problem => new Contracts.V1.Problem
                            {
                                Code = problem.Code,
                                Path = problem.Path,
                                Message = problem.Message,
                            }),
                        ]
                    );
                }
                var version = (await admin.DeadLetters.FindAsync(number, cancellationToken))?.ReplacedBy;
                invocation.Output.Show(
                    new { id = version, replaces = number },
                    _ =>
                        invocation.Output.Line(
                            $"{version} is the new version of {number}; `{PrintedCommand.Of("dead-letters retry", version)}` sends it."
                        )
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }
}
