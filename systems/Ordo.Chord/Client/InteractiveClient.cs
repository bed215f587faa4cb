using Grpc.Core;
using Ordo.Chord.Legacy;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Chord.Client;

/// <summary>The interactive client of any registry or node of the teaching protocol.</summary>
/// <remarks>It outlives wrong lines, addresses without anybody and answers that make no sense.</remarks>
internal sealed class InteractiveClient(TextReader input, TextWriter output) : IDisposable
{
    /// <summary>How long a peer has to report its type. It must be shorter than the answer timeout.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(6);

    /// <summary>
    /// How long an answer may take: a node tries a lookup for five seconds, and the rest is for a busy machine.
    /// </summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(15);

    private const string Prompt = "> ";

    private LegacyPeerConnection? _connection;

    /// <summary>Runs until <c>quit</c>, the end of the input, or the token.</summary>
    /// <param name="initialAddress">What to connect to before the first line; null is nobody.</param>
    /// <param name="stop">Ends it as <c>quit</c> does.</param>
    public async Task RunAsync(string? initialAddress, CancellationToken stop)
    {
        try
        {
            if (initialAddress is not null)
            {
                await ConnectAsync(initialAddress, stop);
            }

            while (
                await ReadLineAsync(stop) is { } line
                && ReplCommandParser.Parse(line) is not ReplCommand.Quit and var command
            )
            {
                await ExecuteCommandAsync(command, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // It ends as it does by `quit`; the prompt stays on a line of its own.
            output.WriteLine();
        }

        output.WriteLine(LegacyProtocolStrings.ShuttingDownMessage);
        output.Flush();
    }

    public void Dispose() => _connection?.Dispose();

    private async Task<string?> ReadLineAsync(CancellationToken stop)
    {
        output.Write(Prompt);
        output.Flush();

        // The console's reader does not hear of tokens.
        return await Task.Run(input.ReadLine, CancellationToken.None).WaitAsync(stop);
    }

    private async Task ExecuteCommandAsync(ReplCommand command, CancellationToken stop)
    {
        try
        {
            await (
                command switch
                {
                    ReplCommand.Empty => Task.CompletedTask,
                    ReplCommand.Invalid invalid => PrintLineAsync(invalid.UsageHint),
                    ReplCommand.Connect connect => ConnectAsync(connect.Address, stop),
                    ReplCommand.GetInfo => PrintNodeListOrFingerTableAsync(stop),
                    ReplCommand.Save save => RunIfConnectedToNodeAsync(node => SaveAsync(node, save, stop)),
                    ReplCommand.Find find => RunIfConnectedToNodeAsync(node => FindAsync(node, find.Key, stop)),
                    ReplCommand.Remove remove => RunIfConnectedToNodeAsync(node => RemoveAsync(node, remove.Key, stop)),
                    _ => throw new InvalidOperationException($"No answer to {command}."),
                }
            );
        }
        catch (RpcException failure)
        {
            PrintLine($"{_connection?.Address}: {failure.StatusCode}: {failure.Status.Detail}");
        }
    }

    private async Task ConnectAsync(string address, CancellationToken stop)
    {
        _connection?.Dispose();
        (_connection, var error) = HostAndPort.TryParse(address, out var parsed)
            ? await LegacyPeerConnection.TryOpenAsync(parsed, ConnectTimeout, ResponseTimeout, stop)
            : default;
        PrintLine(
            _connection switch
            {
                null => $"There is no Registry/Node on this address{(error is null ? "" : $": {error}")}",
                { IsRegistry: true } => "Connected to registry",
                { NodeId: { } id } => $"Connected to node {id}",
                _ => "Connected to node",
            }
        );
    }

    private Task PrintNodeListOrFingerTableAsync(CancellationToken stop) =>
        _connection switch
        {
            null => PrintLineAsync("You are not connected"),
            { IsRegistry: true } registry => PrintNodesAsync(registry.Client, stop),
            { } node => PrintFingersAsync(node.Client, stop),
        };

    private async Task PrintNodesAsync(LegacyProtocolClient registry, CancellationToken stop)
    {
        foreach (var entry in (await registry.GetRegisteredNodesAsync(stop)).Info)
        {
            PrintNodeEntry(entry);
        }
    }

    private async Task PrintFingersAsync(LegacyProtocolClient node, CancellationToken stop)
    {
        var table = await node.GetFingerTableAsync(stop);
        PrintLine($"Node id: {table.Id}");
        PrintLine("Finger table:");
        foreach (var entry in table.FingerTable)
        {
            PrintNodeEntry(entry);
        }
    }

    private Task RunIfConnectedToNodeAsync(Func<LegacyProtocolClient, Task> action) =>
        _connection switch
        {
            null => PrintLineAsync("You are not connected"),
            { IsRegistry: true } => PrintLineAsync("You are not connected with a node"),
            { } node => action(node.Client),
        };

    private async Task SaveAsync(LegacyProtocolClient node, ReplCommand.Save save, CancellationToken stop)
    {
        var response = await node.SaveAsync(save.Key, save.Text, stop);
        if (response.State)
        {
            PrintLine($"True, {save.Key} is saved in node {response.Message}");
        }
        else
        {
            // The message is the id of the node that holds the key; anything else is another reason.
            PrintLine(
                int.TryParse(response.Message, out _)
                    ? $"False, key {save.Key} already exists"
                    : $"False, {response.Message}"
            );
        }
    }

    private async Task FindAsync(LegacyProtocolClient node, string key, CancellationToken stop)
    {
        var response = await node.FindAsync(key, stop);
        if (response.State)
        {
            PrintLine(LegacyProtocolStrings.FormatKeyFound(key, response.Id));
            PrintLine($"Address: {response.Addr}");
        }
        else
        {
            var reason = response.Message;
            PrintLine(
                reason.StartsWith("False, ", StringComparison.Ordinal)
                    ? reason
                    : $"False, {(reason.Length > 0 ? reason : $"{key} is not there")}"
            );
        }
    }

    private async Task RemoveAsync(LegacyProtocolClient node, string key, CancellationToken stop)
    {
        var response = await node.RemoveAsync(key, stop);
        PrintLine(
            response.State ? $"True, {key} is removed from node {response.Message}" : $"False, {response.Message}"
        );
    }

    /// <summary>An entry that is none is shown as it came.</summary>
    private void PrintNodeEntry(string entry) =>
        PrintLine(LegacyNodeEntry.TryParse(entry, out var node) ? $"{node.Id}: {node.Address}" : entry);

    private Task PrintLineAsync(string line)
    {
        PrintLine(line);
        return Task.CompletedTask;
    }

    /// <summary>One line, whoever wrote the words in it: neither a key nor an answer moves the cursor.</summary>
    private void PrintLine(string line)
    {
        output.WriteLine(LineSanitizer.Sanitize(line));
        output.Flush();
    }
}
