using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>The document's client. It also works with the original servers.</summary>
/// <remarks>Invalid commands, unreachable addresses and malformed responses do not end the session.</remarks>
internal sealed class InteractiveClient : IDisposable
{
    private const string NoServerMessage = "There is no Registry/Node on this address";

    private ChordConnection? _connection;
    private bool _isConnectedToRegistry;

    /// <summary>Runs commands until <c>quit</c>, the end of the input, or cancellation.</summary>
    /// <param name="server">The server to connect to first, or null to start disconnected.</param>
    public async Task RunAsync(string? server, TextReader input, TextWriter output, CancellationToken stop)
    {
        try
        {
            ReplCommand command = server is null ? new ReplCommand.Empty() : new ReplCommand.Connect(server);
            while (command is not ReplCommand.Quit)
            {
                foreach (var line in await ExecuteAsync(command, stop))
                {
                    // A key or response must not be able to move the cursor.
                    output.WriteLine(LineSanitizer.Sanitize(line));
                }

                output.Write("> ");
                output.Flush();

                // The console reader does not support cancellation, so read on another thread and cancel only the wait.
                var text = await Task.Run(input.ReadLine, CancellationToken.None).WaitAsync(stop);
                command = text is null ? new ReplCommand.Quit() : ReplCommandParser.Parse(text);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            output.WriteLine();
        }

        output.WriteLine(ProtocolStrings.ShuttingDownMessage);
        output.Flush();
    }

    /// <summary>Runs one command, and returns the lines to print.</summary>
    public async Task<string[]> ExecuteAsync(ReplCommand command, CancellationToken stop)
    {
        var call = ChordConnection.WithTimeout(stop);
        var server = _connection?.Document;
        try
        {
            return command switch
            {
                ReplCommand.Empty => [],
                ReplCommand.Invalid invalid => [invalid.UsageHint],
                ReplCommand.Connect connect => [await ConnectAsync(connect.Address, call)],
                _ when server is null => ["You are not connected"],
                ReplCommand.GetInfo when _isConnectedToRegistry => await ListNodesAsync(server, call),
                _ when _isConnectedToRegistry => ["You are not connected with a node"],
                ReplCommand.GetInfo => await ListFingersAsync(server, call),
                ReplCommand.Save save => [await SaveAsync(server, save, call)],
                ReplCommand.Find find => await FindAsync(server, find.Key, call),
                ReplCommand.Remove remove => [await RemoveAsync(server, remove.Key, call)],
                _ => throw new ArgumentOutOfRangeException(nameof(command)),
            };
        }
        catch (RpcException error)
        {
            stop.ThrowIfCancellationRequested();
            return [_connection!.FormatError(error)];
        }
    }

    public void Dispose() => Disconnect();

    private async Task<string> ConnectAsync(string addressText, CallOptions call)
    {
        Disconnect();
        if (!HostAndPort.TryParse(addressText, out var address))
        {
            return $"{NoServerMessage}. Use: connect <ip>:<port>";
        }

        _connection = new ChordConnection(address);
        try
        {
            var response = await _connection.Document.connection_typeAsync(new connection_type_input(), call);
            _isConnectedToRegistry = response.Type == ProtocolStrings.RegistryPeerType;
        }
        catch (RpcException)
        {
            Disconnect();
            return NoServerMessage;
        }

        if (_isConnectedToRegistry)
        {
            return "Connected to registry";
        }

        var table = await _connection.Document.get_finger_tableAsync(new gft_input(), call);
        return $"Connected to node {table.Id}";
    }

    private void Disconnect()
    {
        _connection?.Dispose();
        _connection = null;
    }

    private static async Task<string[]> ListNodesAsync(ChordServices.ChordServicesClient registry, CallOptions call)
    {
        var response = await registry.get_chord_infoAsync(new gci_input(), call);
        return [.. response.Info.Select(FormatNode)];
    }

    private static async Task<string[]> ListFingersAsync(ChordServices.ChordServicesClient node, CallOptions call)
    {
        var table = await node.get_finger_tableAsync(new gft_input(), call);
        return [$"Node id: {table.Id}", "Finger table:", .. table.FingerTable.Select(FormatNode)];
    }

    private static async Task<string> SaveAsync(
        ChordServices.ChordServicesClient node,
        ReplCommand.Save save,
        CallOptions call
    )
    {
        var response = await node.saveAsync(new save_input { Key = save.Key, Text = save.Text }, call);
        return response.State
            ? $"True, {save.Key} is saved in node {response.Message}"
            : $"False, key {save.Key} already exists";
    }

    private static async Task<string[]> FindAsync(ChordServices.ChordServicesClient node, string key, CallOptions call)
    {
        var response = await node.findAsync(new find_input { Key = key }, call);
        return response.State
            ? [ProtocolStrings.FormatKeyFound(key, response.Id), $"Address: {response.Addr}"]
            : [response.Message];
    }

    private static async Task<string> RemoveAsync(ChordServices.ChordServicesClient node, string key, CallOptions call)
    {
        var response = await node.removeAsync(new remove_input { Key = key }, call);
        return response.State ? $"True, {key} is removed from node {response.Message}" : $"False, {response.Message}";
    }

    private static string FormatNode(string entry) =>
        NodeEntry.TryParse(entry, out var node) ? $"{node.Id}: {node.Address}" : entry;
}
