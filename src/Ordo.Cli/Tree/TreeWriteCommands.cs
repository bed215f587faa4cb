using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo tree create</c>, <c>set</c> and <c>rm</c>.</summary>
internal static class TreeWriteCommands
{
    public static CliCommand CreateCreateCommand()
    {
        var sequential = new Option<bool>("--sequential")
        {
            Description = "Append an increasing ten-digit number to the path.",
        };
        var path = TreeCommand.CreatePathArgument("The new node.", sequential);
        var data = new NodeDataOptions(defaultsToStandardInput: false);
        var parents = new Option<bool>("--parents", "-p") { Description = "Create missing ancestors as empty nodes." };
        var container = new Option<bool>("--container")
        {
            Description = "Let the cluster remove the node after its last child was removed.",
        };
        var ttl = DurationOption.ForNodeTtl(
            "Let the cluster remove the node once it has no children and its data has not been set for this long."
        );
        var fence = new FenceOption();
        var command = new CliCommand(
            "create",
            "Creates a node, and prints its path. The command fails if the node exists.",
            "ordo tree create /app/color blue --parents",
            "ordo tree create /app/job- --sequential --file job.json"
        )
        {
            path,
            data.TextArgument,
            data.FileOption,
            parents,
            sequential,
            container,
            ttl,
            fence,
        };
        RejectCombination(command, container, ttl);
        command.SetAction(async parsed =>
        {
            var bytes = data.Read(parsed);
            var options = new CreateNodeOptions
            {
                CreateParents = parsed.GetValue(parents),
                IsSequential = parsed.GetValue(sequential),
                IsContainer = parsed.GetValue(container),
                Ttl = DurationOption.ToTimeSpan(parsed.GetValue(ttl)),
            };
            using var client = await parsed.ConnectAsync();
            var tree = GetTree(client, parsed.GetValue(fence));
            var created = await tree.CreateAsync(parsed.GetRequiredValue(path), bytes, options);
            Console.Out.WriteLine(parsed.WantsJson ? new NodeJson(created).Format() : created);
        });
        return command;
    }

    public static CliCommand CreateSetCommand()
    {
        var path = TreeCommand.CreatePathArgument("The node. It must exist.");
        var data = new NodeDataOptions(defaultsToStandardInput: true);
        var version = CreateVersionOption();
        var fence = new FenceOption();
        var command = new CliCommand(
            "set",
            "Replaces the data of a node, and prints its new version.",
            "ordo tree set /app/color green --expect-version 0",
            "ordo tree set /app/config < config.json"
        )
        {
            path,
            data.TextArgument,
            data.FileOption,
            version,
            fence,
        };
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(path);
            var bytes = data.Read(parsed);
            using var client = await parsed.ConnectAsync();
            var tree = GetTree(client, parsed.GetValue(fence));
            var stat = NodeStatJson.From(await tree.SetAsync(target, bytes, (int?)parsed.GetValue(version)));
            Console.Out.WriteLine(parsed.WantsJson ? new NodeJson(target, stat).Format() : $"{stat.Version}");
        });
        return command;
    }

    public static CliCommand CreateRemoveCommand()
    {
        var path = TreeCommand.CreatePathArgument("The node.");
        var recursive = TreeCommand.CreateRecursiveOption(
            "Also remove all descendants. If the command fails, some of them may already be removed."
        );
        var yes = new Option<bool>("--yes")
        {
            Description = "Do not ask for confirmation. Required for --recursive in scripts.",
        };
        var version = CreateVersionOption();
        var fence = new FenceOption();
        var command = new CliCommand(
            "rm",
            "Removes a node that has no children, or a whole subtree.",
            "ordo tree rm /app/color",
            "ordo tree rm /app --recursive --yes"
        )
        {
            path,
            recursive,
            yes,
            version,
            fence,
        };
        RejectCombination(command, recursive, version);
        command.Validators.Add(result =>
        {
            if (result.GetValue(recursive) && Console.IsInputRedirected && !result.GetValue(yes))
            {
                result.AddError("removing a subtree in a script needs --yes; nothing was removed");
            }
        });
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(path);
            if (parsed.GetValue(recursive) && !parsed.GetValue(yes))
            {
                RemovalPrompt.Confirm($"the node '{target}' and its descendants", "path", target);
            }

            using var client = await parsed.ConnectAsync();
            var tree = GetTree(client, parsed.GetValue(fence));
            var removal = parsed.GetValue(recursive)
                ? tree.DeleteRecursiveAsync(target)
                : tree.DeleteAsync(target, (int?)parsed.GetValue(version));
            await removal;
            parsed.PrintResult($"removed {target}");
        });
        return command;
    }

    private static Option<long?> CreateVersionOption() =>
        CliOptions.IntegerOption("--expect-version", "Fail unless the node has this version.", 0, int.MaxValue);

    private static void RejectCombination(CliCommand command, Option<bool> flag, Option other) =>
        command.Validators.Add(result =>
        {
            if (result.GetValue(flag) && result.GetResult(other) is not null)
            {
                result.AddError($"{flag.Name} cannot be combined with {other.Name}");
            }
        });

    private static ITree GetTree(OrdoClient client, LockFence? fence) =>
        fence is { } condition ? client.Tree.WithFence(condition) : client.Tree;
}
