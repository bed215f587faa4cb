using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.CommandLine;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.FileSystem;

/// <summary>Connects a <see cref="FilesNode"/> to its journal, its history file and its three ports.</summary>
internal sealed class FilesHost
{
    private const int MaxPeerConnections = 1024;
    private const int MaxClientConnections = 10_000;

    private readonly HistoryFile _historyFile;
    private readonly NodeEventLoop<Message> _loop;
    private readonly ElectionTransport _electionTransport;
    private readonly ZabTransport _zabTransport;
    private readonly ClientConnectionHandler _clientHandler;

    private FilesHost(
        FilesNode node,
        IReadOnlyList<FilesServerConfig> peers,
        Journal journal,
        HistoryFile historyFile,
        Action<string> print,
        CancellationToken stop
    )
    {
        _historyFile = historyFile;
        _loop = new NodeEventLoop<Message>(node, journal, RouteOutgoingMessage, print);
        _electionTransport = new ElectionTransport(peers, _loop, stop);
        _zabTransport = new ZabTransport(peers, _loop, stop);
        _clientHandler = new ClientConnectionHandler(_loop, print, stop);
    }

    /// <summary>Runs one server until the caller stops it.</summary>
    /// <exception cref="CommandException">A port, the data directory or the history file cannot be used.</exception>
    public static async Task RunAsync(
        FilesServerConfig self,
        IReadOnlyList<FilesServerConfig> servers,
        string dataRoot,
        string? historyPath,
        Action<string> print,
        CancellationToken stop
    )
    {
        var numbers = servers.Select(server => server.Number).Order().ToList();
        var firstId = Random.Shared.NextInt64(1, long.MaxValue / 2);
        var options = new FilesNodeOptions(self.Number, numbers, firstId);
        using var journal = OpenJournalAndRestoreNode(GetServerDirectory(dataRoot, self.Number), options, out var node);
        LoadHistoryFileIfImportable(node, historyPath, print);
        using var historyFile = new HistoryFile(Path.Combine(dataRoot, $"server_{self.Number}.history"), print);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var peers = servers.Where(server => server != self).ToList();
        var host = new FilesHost(node, peers, journal, historyFile, print, stopping.Token);

        // Each port has a listener of its own, so a flood on one cannot use up the connections of another.
        await using var electionListener = new KestrelHost(MaxPeerConnections);
        await using var leaderListener = new KestrelHost(MaxPeerConnections);
        await using var clientListener = new KestrelHost(MaxClientConnections);
        try
        {
            await ListenAsync(clientListener, self.ClientPort, host._clientHandler.ServeAsync);
            await ListenForPeersAsync(leaderListener, self.LeaderPort, host._zabTransport.ServeConnectionAsync);
            await ListenForPeersAsync(
                electionListener,
                self.ElectionPort,
                host._electionTransport.ServeConnectionAsync
            );
            print($"CLIENT_LISTENER: LISTENING ON host={self.Host} port={self.ClientPort}");
            host._electionTransport.StartSending();
            await host._loop.RunAsync(stopping.Token);
        }
        finally
        {
            await stopping.CancelAsync();
        }

        Task ListenAsync(KestrelHost listener, int port, ConnectionDelegate serve)
        {
            listener.ListenTcp(KestrelHost.ResolveEndPoint(new HostAndPort(self.Host, port)), serve);
            return listener.StartAsync(stop);
        }

        Task ListenForPeersAsync(KestrelHost listener, int port, ConnectionDelegate serve) =>
            ListenAsync(listener, port, connection => ServePeerAsync(connection, serve, print, stopping.Token));
    }

    public static string GetServerDirectory(string dataRoot, int server) => Path.Combine(dataRoot, $"server-{server}");

    /// <summary>Serves a connection to the election port or the leader port, if it starts with the handshake.</summary>
    private static async Task ServePeerAsync(
        ConnectionContext connection,
        ConnectionDelegate serve,
        Action<string> print,
        CancellationToken stop
    )
    {
        try
        {
            if (await PeerStream.ReadHandshakeAsync(connection.Transport.Input, stop))
            {
                await serve(connection);
            }
            else
            {
                print(
                    $"SERVER: ERROR: Rejected a connection from {connection.RemoteEndPoint} to "
                        + $"{connection.LocalEndPoint}, because the sender is not an Ordo file server. The original "
                        + "servers cannot join this cluster. Start every server with 'ordo systems files server', and "
                        + "connect clients to the client port."
                );
            }
        }
        catch (Exception error) when (PeerStream.IsConnectionError(error))
        {
            // The peer opens a new connection when it needs one.
        }

        connection.Abort(); // A graceful close would wait for a peer that may never read.
    }

    /// <summary>
    /// Opens the journal and restores the node. The journal's first record lists the servers of the cluster, and must
    /// match the configuration. If the set of servers changed, old and new quorums might not overlap.
    /// </summary>
    private static Journal OpenJournalAndRestoreNode(string directory, FilesNodeOptions options, out FilesNode node)
    {
        var identity = $"file server {options.OwnServerNumber} of {string.Join(", ", options.ServerNumbers)}";
        return NodeDirectory.Open(directory, Restore, out node);

        FilesNode Restore(Journal journal, IReadOnlyList<byte[]> records)
        {
            if (records.Count == 0)
            {
                journal.WriteBatch([Encoding.UTF8.GetBytes(identity)], replacesRecords: false);
            }
            else if (Encoding.UTF8.GetString(records[0]) is var owner && owner != identity)
            {
                if (!owner.StartsWith("file server ", StringComparison.Ordinal))
                {
                    throw new FormatException(
                        "The journal's first record does not identify a server of 'ordo systems files'."
                    );
                }

                throw new CommandException(
                    $"The data directory {directory} was created for '{owner}', but this server is now configured "
                        + $"as '{identity}'. Restore the previous configuration file, or start a new cluster with "
                        + "empty data directories. To keep the replicated files, pass a copy of "
                        + $"server_{options.OwnServerNumber}.history to each new server as its HISTORY argument."
                );
            }

            return new FilesNode(options, [.. records.Skip(1)]);
        }
    }

    /// <summary>
    /// Reads the history file if the node can import it. A server that has already joined a cluster skips the file, so
    /// a damaged file cannot prevent its restart.
    /// </summary>
    private static void LoadHistoryFileIfImportable(FilesNode node, string? path, Action<string> print)
    {
        if (path is null)
        {
            return;
        }

        if (node.CanImportHistory)
        {
            node.HistoryToImport = HistoryFile.Read(path);
        }
        else
        {
            print("SERVER: The given history file is not used, because this server has already joined a cluster.");
        }
    }

    private void RouteOutgoingMessage(Address to, Message message)
    {
        switch (message)
        {
            case TransactionsApplied applied:
                _historyFile.AppendOrReplace(applied);
                break;
            case ElectionMessage election:
                _electionTransport.EnqueueForPeer((int)to.Number, election);
                break;
            default:
                _zabTransport.Send((int)to.Number, message);
                break;
        }
    }
}
