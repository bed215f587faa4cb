using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>
/// An interactive client for a Chord node or for a registry, the server that assigns IDs to nodes. The client uses the
/// document's protocol, so it also works with the original servers.
/// </summary>
/// <remarks>
/// Invalid commands, unreachable addresses and malformed responses do not end the session.
/// </remarks>
internal sealed class InteractiveClient(TextReader input, TextWriter output) : IDisposable
{
    /// <summary>
    /// How long a peer has to report whether it is a registry or a node. This timeout must be shorter than
    /// <see cref="ResponseTimeout"/>.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(6);

    /// <summary>
    /// How long the client waits for a response. The timeout allows for the five seconds that a node may spend on an
    /// operation, plus delays on a busy machine.
    /// </summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(15);

    public const string Prompt = "> ";

    private ServerConnection? _connection;

    /// <summary>Runs commands until <c>quit</c>, the end of the input, or cancellation.</summary>
    /// <param name="initialAddress">The address to connect to first, or null to start disconnected.</param>
    /// <param name="stop">Ends the session in the same way as <c>quit</c>.</param>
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
            // End the prompt's line before printing the shutdown message.
            output.WriteLine();
        }

        output.WriteLine(ProtocolStrings.ShuttingDownMessage);
        output.Flush();
    }

    public void Dispose() => _connection?.Dispose();

    private async Task<string?> ReadLineAsync(CancellationToken stop)
    {
        output.Write(Prompt);
        output.Flush();

        // The console reader does not support cancellation, so read on another thread and cancel only the wait.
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
                    _ => throw new InvalidOperationException($"Unsupported command: {command}."),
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
            ? await ServerConnection.TryOpenAsync(parsed, ConnectTimeout, ResponseTimeout, stop)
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

    private async Task PrintNodesAsync(DocumentProtocolClient registry, CancellationToken stop)
    {
        foreach (var entry in (await registry.GetRegisteredNodesAsync(stop)).Info)
        {
            PrintNodeEntry(entry);
        }
    }

    private async Task PrintFingersAsync(DocumentProtocolClient node, CancellationToken stop)
    {
        var table = await node.GetFingerTableAsync(stop);
        PrintLine($"Node id: {table.Id}");
        PrintLine("Finger table:");
        foreach (var entry in table.FingerTable)
        {
            PrintNodeEntry(entry);
        }
    }

    private Task RunIfConnectedToNodeAsync(Func<DocumentProtocolClient, Task> action) =>
        _connection switch
        {
            null => PrintLineAsync("You are not connected"),
            { IsRegistry: true } => PrintLineAsync("You are not connected with a node"),
            { } node => action(node.Client),
        };

    private async Task SaveAsync(DocumentProtocolClient node, ReplCommand.Save save, CancellationToken stop)
    {
        var response = await node.SaveAsync(save.Key, save.Text, stop);
        if (response.State)
        {
            PrintLine($"True, {save.Key} is saved in node {response.Message}");
        }
        else
        {
            // If the key already exists, the response message is the ID of the node that stores the key. Otherwise, the
            // message is an error text.
            PrintLine(
                int.TryParse(response.Message, out _)
                    ? $"False, key {save.Key} already exists"
                    : $"False, {response.Message}"
            );
        }
    }

    private async Task FindAsync(DocumentProtocolClient node, string key, CancellationToken stop)
    {
        var response = await node.FindAsync(key, stop);
        if (response.State)
        {
            PrintLine(ProtocolStrings.FormatKeyFound(key, response.Id));
            PrintLine($"Address: {response.Addr}");
        }
        else
        {
            var reason = response.Message;
            PrintLine(
                reason.StartsWith("False, ", StringComparison.Ordinal)
                    ? reason
                    : $"False, {(reason.Length > 0 ? reason : $"{key} was not found")}"
            );
        }
    }

    private async Task RemoveAsync(DocumentProtocolClient node, string key, CancellationToken stop)
    {
        var response = await node.RemoveAsync(key, stop);
        PrintLine(
            response.State ? $"True, {key} is removed from node {response.Message}" : $"False, {response.Message}"
        );
    }

    /// <summary>
    /// Prints the ID and address of one node from a finger table or a registry's node list. Prints a malformed entry
    /// unchanged.
    /// </summary>
    private void PrintNodeEntry(string entry) =>
        PrintLine(NodeEntry.TryParse(entry, out var node) ? $"{node.Id}: {node.Address}" : entry);

    private Task PrintLineAsync(string line)
    {
        PrintLine(line);
        return Task.CompletedTask;
    }

    /// <summary>Prints one line without control characters, so that a key or response cannot move the cursor.</summary>
    private void PrintLine(string line)
    {
        output.WriteLine(LineSanitizer.Sanitize(line));
        output.Flush();
    }
}
