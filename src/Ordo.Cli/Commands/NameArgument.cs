using System.CommandLine;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>The argument that names a sequence, a topic, a lock, a user, a context, or a topic's consumer.</summary>
internal static class NameArgument
{
    public static Argument<string> ForSequence(string description) => Create("name", "sequence", description);

    public static Argument<string> ForTopic(string description, string argumentName = "name") =>
        Create(argumentName, "topic", description);

    public static Argument<string> ForLock(string description) => Create("name", "lock", description);

    public static Argument<string> ForUser(string description) => Create("user", "user", description);

    public static Argument<string> ForContext(string description) => Create("name", "context", description);

    public static Argument<string> ForConsumer(string description) => Create("consumer", "consumer", description);

    private static Argument<string> Create(string argumentName, string kind, string description) =>
        new(argumentName)
        {
            Description = description,
            HelpName = argumentName.ToUpperInvariant(),
            CustomParser = CliOptions.CreateValidatingParser(name => ResourceNameRules.Validate(name, kind)),
        };
}
