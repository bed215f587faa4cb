using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Json;

namespace Ordo.Cli.Tree;

/// <summary><c>ordo node list</c>, <c>get</c> and <c>watch</c>.</summary>
internal static class NodeReadCommands
{
    public static CliCommand CreateListCommand()
    {
        var path = NodeCommand.CreatePathArgument("The parent node.");
        path.DefaultValueFactory = _ => StateMachine.TreePath.Root;
        var recursive = NodeCommand.CreateRecursiveOption("Print the full paths of all descendants instead.");
        var command = new CliCommand(
            "list",
            "Prints the names of a node's children, one per line.",
            "ordo node list /app",
            "ordo node list / --recursive"
        )
        {
            path,
            recursive,
        };
        command.SetAction(async parsed =>
        {
            var parent = parsed.GetRequiredValue(path);
            using var client = await parsed.ConnectAsync();
            if (parsed.GetValue(recursive))
            {
                await PrintDescendantsAsync(parsed, client, parent);
                return;
            }

            var list = await client.GetNode(parent).ListChildrenAsync();
            await PrintListAsync(parsed, AsyncEnumerable.Repeat(list.Children, count: 1), list.Position);
        });
        return command;
    }

    public static CliCommand CreateGetCommand()
    {
        var path = NodeCommand.CreatePathArgument("The node.");
        var command = new CliCommand(
            "get",
            "Prints the data of a node. A file or a pipe receives the exact bytes. With --json, the output has the "
                + "metadata, and the data in the field 'data' (text) or 'dataBase64' (binary data).",
            "ordo node get /app/color",
            "ordo node get /app/color --json"
        )
        {
            path,
        };
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(path);
            using var client = await parsed.ConnectAsync();
            var node = await client.GetNode(target).GetAsync() ?? throw ClientErrors.NodeNotFound(target);
            PrintNode(parsed, node);
        });
        return command;
    }

    public static CliCommand CreateWatchCommand()
    {
        var path = NodeCommand.CreatePathArgument("The node. It does not have to exist.");
        var recursive = NodeCommand.CreateRecursiveOption("Include the changes of all descendants.");
        var after = CliOptions.IntegerOption(
            "--after-position",
            "Start after this position, from 'get --json', 'list --json' or an earlier watch. Default: now.",
            0,
            long.MaxValue
        );
        var command = new CliCommand(
            "watch",
            "Prints changes until Ctrl-C. Each line has the position, the kind (created, updated or deleted) and the "
                + "path. The kind 'missed' means that some changes are no longer known. With --json, each line has "
                + "the changes of one transaction.",
            "ordo node watch /app/color",
            "ordo node watch /app --recursive --json"
        )
        {
            path,
            recursive,
            after,
        };
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(path);
            using var client = await parsed.ConnectAsync();

            // The first item of a watch without a position has the current position.
            var start = parsed.GetValue(after) ?? (await client.GetNode(target).WatchAsync().FirstAsync()).Position;
            StandardError.WriteLine($"Watching '{target}' after position {start}. Press Ctrl-C to stop.");
            await foreach (var changeSet in client.GetNode(target).WatchAsync(parsed.GetValue(recursive), start))
            {
                PrintChanges(parsed, changeSet, target);
            }
        });
        return command;
    }

    private static async Task PrintDescendantsAsync(ParseResult parsed, OrdoClient client, string parent)
    {
        var lister = new SubtreeLister(client, CancellationToken.None);
        var firstPage = await lister.ReadPageAsync(parent);
        var deniedPaths = new List<string>();
        await PrintListAsync(parsed, lister.ListPathsAsync(firstPage, deniedPaths), firstPage.Position);
        if (deniedPaths.Count > 0)
        {
            throw new RequestFailedException(
                OrdoErrorCode.NodeAccessDenied,
                $"The children of '{string.Join("', '", deniedPaths)}' are not listed, because access is denied."
            );
        }
    }

    private static async Task PrintListAsync(
        ParseResult parsed,
        IAsyncEnumerable<IEnumerable<string>> groups,
        long position
    )
    {
        if (parsed.WantsJson)
        {
            var entries = await groups.SelectMany(group => group).ToListAsync();
            JsonOutput.Print(new NodeChildren { Children = entries, Position = position }.ToProto());
            return;
        }

        await using var output = StandardOutput.OpenBuffered();
        await foreach (var group in groups)
        {
            foreach (var entry in group)
            {
                await output.WriteLineAsync(LineSanitizer.Sanitize(entry));
            }

            await output.FlushAsync();
        }
    }

    private static void PrintNode(ParseResult parsed, NodeInfo node)
    {
        if (parsed.WantsJson)
        {
            JsonOutput.Print(node.ToProto());
        }
        else
        {
            RawData.Print(node.Data.Span);
        }
    }

    private static void PrintChanges(ParseResult parsed, NodeChangeSet changeSet, string watchedPath)
    {
        if (parsed.WantsJson)
        {
            JsonOutput.Print(changeSet.ToProto());
            return;
        }

        if (changeSet.Missed)
        {
            Console.Out.WriteLine($"{changeSet.Position}\tmissed\t{LineSanitizer.Sanitize(watchedPath)}");
        }

        foreach (var change in changeSet.Changes)
        {
            Console.Out.WriteLine(
                $"{change.Position}\t{ApiJson.GetName(change.Kind)}\t{LineSanitizer.Sanitize(change.Path)}"
            );
        }
    }
}
