using System.CommandLine;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>The argument that names a sequence, a topic, or a topic's reader.</summary>
internal static class NameArgument
{
    public static Argument<string> OfSequence(string description) => Create("name", "sequence", description);

    public static Argument<string> OfTopic(string description) => Create("name", "topic", description);

    public static Argument<string> OfUser(string description) => Create("user", "user", description);

    public static Argument<string> OfReader(string description) => Create("reader", "reader", description);

    /// <summary>What is wrong with the name of a sequence, in one line; null when it can be asked for.</summary>
    public static string? CheckSequence(string? name) => Check(name, "sequence");

    public static string? CheckReader(string? name) => Check(name, "reader");

    private static string? Check(string? name, string of) =>
        name is "." or ".." // Clients and servers take them out of every URL.
            ? $"The {of} '{name}' cannot be asked for: that name cannot stand in a URL"
            : SequenceName.Check(name, of);

    private static Argument<string> Create(string called, string of, string description) =>
        new(called)
        {
            Description = description,
            HelpName = called.ToUpperInvariant(),
            CustomParser = VerbOptions.Checked(name => Check(name, of)),
        };
}
