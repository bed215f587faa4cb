using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Tree;

/// <summary><c>ordo node create</c>, <c>update</c> and <c>delete</c>.</summary>
internal static class NodeWriteCommands
{
    public static CliCommand CreateCreateCommand()
    {
        var sequential = new Option<bool>("--sequential")
        {
            Description = "Append an increasing ten-digit number to the path.",
        };
        var path = NodeCommand.CreatePathArgument("The new node.", sequential);
        var data = new NodeDataOptions(defaultsToStandardInput: false);
        var parents = new Option<bool>("--parents", "-p") { Description = "Create missing ancestors as empty nodes." };
        var ttl = new DurationOption(
            "--ttl",
            "Let the cluster delete the node once it has no children and its data has not been written for this long.",
            "1s",
            "12725d"
        );
        var fence = new FenceOption();
        var command = new CliCommand(
            "create",
            "Creates a node, and prints its path. The command fails if the node exists.",
            "ordo node create /app/color blue --parents",
            "ordo node create /app/job- --sequential --file job.json"
        )
        {
            path,
            data.TextArgument,
            data.FileOption,
            parents,
            sequential,
            ttl,
            fence,
        };
        command.SetAction(async parsed =>
        {
            var bytes = data.Read(parsed);
            var hasTtl = parsed.GetValue(ttl) is not null;
            var options = new NodeOptions
            {
                CreateParents = parsed.GetValue(parents),
                Sequential = parsed.GetValue(sequential),
                Mode = hasTtl ? NodeMode.Ttl : NodeMode.Persistent,
                Ttl = parsed.GetValue(ttl),
            };
            using var client = await parsed.ConnectAsync();
            var node = GetNode(client, parsed.GetRequiredValue(path), parsed.GetValue(fence));
            var created = await node.CreateAsync(bytes, options);
            parsed.PrintResult(created.Path, created.ToProto());
        });
        return command;
    }

    public static CliCommand CreateUpdateCommand()
    {
        var path = NodeCommand.CreatePathArgument("The node. It must exist.");
        var data = new NodeDataOptions(defaultsToStandardInput: true);
        var version = CreateVersionOption();
        var fence = new FenceOption();
        var command = new CliCommand(
            "update",
            "Replaces the data of a node, and prints its new version.",
            "ordo node update /app/color green --expected-version 0",
            "ordo node update /app/config < config.json"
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
            var bytes = data.Read(parsed);
            using var client = await parsed.ConnectAsync();
            var node = GetNode(client, parsed.GetRequiredValue(path), parsed.GetValue(fence));
            var updated = await node.UpdateAsync(bytes, (int?)parsed.GetValue(version));
            parsed.PrintResult($"{updated.Metadata?.Version}", updated.ToProto());
        });
        return command;
    }

    public static CliCommand CreateDeleteCommand()
    {
        var path = NodeCommand.CreatePathArgument("The node.");
        var recursive = NodeCommand.CreateRecursiveOption(
            "Also delete all descendants. If the command fails, some of them may already be deleted."
        );
        var yes = new Option<bool>("--yes")
        {
            Description = "Do not ask for confirmation. Required for --recursive in scripts.",
        };
        var version = CreateVersionOption();
        var fence = new FenceOption();
        var command = new CliCommand(
            "delete",
            "Deletes a node that has no children, or a whole subtree.",
            "ordo node delete /app/color",
            "ordo node delete /app --recursive --yes"
        )
        {
            path,
            recursive,
            yes,
            version,
            fence,
        };
        command.RejectCombination(recursive, version);
        command.SetAction(async parsed =>
        {
            var target = parsed.GetRequiredValue(path);
            if (parsed.GetValue(recursive) && !parsed.GetValue(yes))
            {
                Confirmation.ConfirmDeletion($"the node '{target}' and its descendants", "path", target);
            }

            using var client = await parsed.ConnectAsync();
            var node = GetNode(client, parsed.GetRequiredValue(path), parsed.GetValue(fence));
            var existed = parsed.GetValue(recursive)
                ? await node.DeleteRecursiveAsync()
                : await node.DeleteAsync((int?)parsed.GetValue(version));
            if (!existed)
            {
                throw ClientErrors.NodeNotFound(target);
            }

            parsed.PrintResult($"deleted {target}");
        });
        return command;
    }

    private static Option<long?> CreateVersionOption() =>
        CliOptions.IntegerOption("--expected-version", "Fail unless the node has this version.", 0, int.MaxValue);

    private static INode GetNode(OrdoClient client, string path, LockFence? fence) =>
        fence is null ? client.GetNode(path) : client.GetNode(path).WithFence(fence);
}
