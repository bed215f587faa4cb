using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Cli.Tree;

/// <summary><c>ordo node</c>: reads, changes and watches the nodes of the tree.</summary>
internal static class NodeCommand
{
    public static CliCommand Create() =>
        new(
            "node",
            "Reads, changes and watches the nodes of the tree. ZooKeeper clients see the same tree.",
            "ordo node create /app/color blue --parents",
            "ordo node get /app/color"
        )
        {
            NodeReadCommands.CreateListCommand(),
            NodeReadCommands.CreateGetCommand(),
            NodeWriteCommands.CreateUpdateCommand(),
            NodeWriteCommands.CreateCreateCommand(),
            NodeWriteCommands.CreateDeleteCommand(),
            NodeReadCommands.CreateWatchCommand(),
        };

    /// <param name="sequential">The option that appends a number to the path, which may then end with a slash.</param>
    public static Argument<string> CreatePathArgument(string description, Option<bool>? sequential = null) =>
        new("path")
        {
            Description = description,
            HelpName = "PATH",
            CustomParser = result =>
            {
                var path = result.Tokens[0].Value;
                var isSequential = sequential is not null && result.GetValue(sequential);
                if (!TreePath.IsValid(isSequential ? $"{path}0" : path))
                {
                    result.AddError(
                        $"Invalid path '{LineSanitizer.Sanitize(path)}'. Use a path such as /app/config, of at most "
                            + $"{TreePath.MaxBytes} bytes and {TreePath.MaxDepth} levels, without a trailing slash, "
                            + "control characters or emoji"
                    );
                }

                return path;
            },
        };

    public static Option<bool> CreateRecursiveOption(string description) =>
        new("--recursive", "-r") { Description = description };
}
