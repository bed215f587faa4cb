using System.CommandLine;
using System.Text;
using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo tree ls</c>, <c>get</c> and <c>watch</c>.</summary>
internal static class TreeReadCommands
{
    public static CliCommand CreateListCommand()
    {
        var path = TreeCommand.CreatePathArgument("The parent node.");
        path.DefaultValueFactory = _ => StateMachine.TreePath.Root;
        var recursive = TreeCommand.CreateRecursiveOption("Print the full paths of all descendants instead.");
        var command = new CliCommand(
            "ls",
            "Prints the names of a node's children, one per line.",
            "ordo tree ls /app",
            "ordo tree ls / --recursive"
        )
        {
            path,
            recursive,
        };
        command.SetAction(async parsed =>
        {
            var parent = parsed.GetRequiredValue(path);
            using var client = await parsed.ConnectAsync();
            var children = await client.Tree.GetChildrenAsync(parent);
            var deniedPaths = new List<string>();
            var entries = parsed.GetValue(recursive)
                ? ListDescendantsAsync(client.Tree, parent, children.Names, deniedPaths)
                : children.Names.ToAsyncEnumerable();
            await PrintListAsync(entries, children.Position, parsed.WantsJson);
            foreach (var denied in deniedPaths)
            {
                StandardError.WriteLine($"The children of '{denied}' are not listed, because access is denied.");
            }

            return deniedPaths.Count == 0 ? 0 : CommandException.FailureExitCode;
        });
        return command;
    }

    public static CliCommand CreateGetCommand()
    {
        var path = TreeCommand.CreatePathArgument("The node.");
        var stat = new Option<bool>("--stat") { Description = "Print only the metadata, such as the version." };
        var command = new CliCommand(
            "get",
            "Prints the data of a node. A file or a pipe receives the exact bytes. With --json, the output has the "
                + "metadata, and the data in the field 'data' (text) or 'base64' (binary data).",
            "ordo tree get /app/color",
            "ordo tree get /app/color --stat"
        )
        {
            path,
            stat,
        };
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(path);
            using var client = await parsed.ConnectAsync();
            if (parsed.GetValue(stat))
            {
                var metadata = await client.Tree.GetMetadataAsync(target)
                    ?? throw ClientErrors.NotFound("node", target);
                var fields = NodeStatJson.From(metadata);
                Console.Out.WriteLine(parsed.WantsJson ? new NodeJson(target, fields).Format() : FormatStat(fields));
                return;
            }

            var node = await client.Tree.GetAsync(target) ?? throw ClientErrors.NotFound("node", target);
            PrintNode(node, parsed.WantsJson);
        });
        return command;
    }

    public static CliCommand CreateWatchCommand()
    {
        var path = TreeCommand.CreatePathArgument("The node. It does not have to exist.");
        var recursive = TreeCommand.CreateRecursiveOption("Include the changes of all descendants.");
        var after = CliOptions.IntegerOption(
            "--after",
            "Start after this position, from 'get --json', 'ls --json' or an earlier watch. Default: now.",
            0,
            long.MaxValue
        );
        var command = new CliCommand(
            "watch",
            "Prints one line per change until Ctrl-C. A line has the position, the kind (created, changed or "
                + "deleted) and the path. The kind 'missed' means that some changes are no longer known.",
            "ordo tree watch /app/color",
            "ordo tree watch /app --recursive --json"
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
            var start = parsed.GetValue(after) ?? (await client.Tree.WatchAsync(target).FirstAsync()).Position;
            StandardError.WriteLine($"Watching '{target}' after position {start}. Press Ctrl-C to stop.");
            await foreach (var changeSet in client.Tree.WatchAsync(target, parsed.GetValue(recursive), start))
            {
                PrintChanges(changeSet, target, parsed.WantsJson);
            }
        });
        return command;
    }

    /// <summary>Lists a subtree depth first. It reads one node at a time, so the subtree can have any size.</summary>
    /// <param name="deniedPaths">Receives the nodes whose children the user may not list.</param>
    private static async IAsyncEnumerable<string> ListDescendantsAsync(
        ITree tree,
        string root,
        IReadOnlyList<string> childNames,
        List<string> deniedPaths
    )
    {
        var pending = new Stack<string>();
        PushChildren(root, childNames);
        while (pending.TryPop(out var path))
        {
            try
            {
                PushChildren(path, (await tree.GetChildrenAsync(path)).Names);
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NodeNotFound)
            {
                continue; // The node was deleted after its parent was listed.
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NodeAccessDenied)
            {
                deniedPaths.Add(path);
            }

            yield return path;
        }

        void PushChildren(string parent, IReadOnlyList<string> names)
        {
            foreach (var name in names.Reverse())
            {
                pending.Push($"{parent.TrimEnd('/')}/{name}");
            }
        }
    }

    private static async Task PrintListAsync(IAsyncEnumerable<string> entries, long position, bool json)
    {
        if (json)
        {
            var list = new NodeChildrenJson(await entries.ToListAsync(), position);
            JsonOutput.Print(list, TreeJsonContext.Default.NodeChildrenJson);
            return;
        }

        await foreach (var entry in entries)
        {
            Console.Out.WriteLine(LineSanitizer.Sanitize(entry));
        }
    }

    private static void PrintNode(TreeNodeInfo node, bool json)
    {
        if (json)
        {
            Console.Out.WriteLine(NodeJson.From(node).Format());
        }
        else if (Console.IsOutputRedirected)
        {
            using var output = StandardOutput.OpenStream();
            output.Write(node.Data.Span);
        }
        else
        {
            // Another user may have written the data, so it must not be able to control the terminal.
            using var text = new StringReader(Encoding.UTF8.GetString(node.Data.Span));
            while (text.ReadLine() is { } line)
            {
                Console.Out.WriteLine(LineSanitizer.Sanitize(line));
            }
        }
    }

    private static string FormatStat(NodeStatJson stat) =>
        $"""
            version: {stat.Version}
            bytes: {stat.DataLength}
            created: {stat.Created} (position {stat.CreatedPosition})
            modified: {stat.Modified} (position {stat.ModifiedPosition})
            children: {stat.ChildCount}
            children version: {stat.ChildrenVersion} (position {stat.ChildrenChangedPosition})
            ACL version: {stat.AclVersion}
            lease: {stat.Lease ?? "none"}
            """;

    private static void PrintChanges(TreeChangeSet changeSet, string watchedPath, bool json)
    {
        var lines = changeSet.HasMissedChanges
            ? [new NodeChangeJson(changeSet.Position, "missed", watchedPath)]
            : changeSet.Changes.Select(change => new NodeChangeJson(
                changeSet.Position,
                FormatKind(change.Kind),
                change.Path
            ));
        foreach (var line in lines)
        {
            Console.Out.WriteLine(
                json
                    ? JsonOutput.Format(line, TreeJsonContext.Default.NodeChangeJson)
                    : $"{line.Position}\t{line.Kind}\t{LineSanitizer.Sanitize(line.Path)}"
            );
        }
    }

    private static string FormatKind(NodeChangeKind kind) =>
        kind switch
        {
            NodeChangeKind.Created => "created",
            NodeChangeKind.Deleted => "deleted",
            _ => "changed",
        };
}
