using Ordo.Classics.Core;
using Ordo.Classics.Core.Files;
using Ordo.Primitives;

namespace Ordo.Classics.Simulator;

/// <summary>
/// Wipes a quorum of the servers of the replicated file system. The others, the survivors, return either in time to
/// prevent a new cluster, or after one has been bootstrapped.
/// </summary>
internal sealed class FilesBootstrapScenario
{
    public const string NoClusterBesideHistory = "Empty servers bootstrap no cluster beside a server with a history";
    public const string NothingDiscarded = "No server discards a committed history";

    private readonly SeededRandom _random;
    private readonly int[] _servers;
    private readonly int[] _wiped;
    private readonly int[] _survivors;
    private readonly World<Message> _world;

    private FilesBootstrapScenario(ulong seed, TextWriter? trace, FilesScenario.NodeFactory createNode)
    {
        _random = new SeededRandom(seed);
        _servers = [.. Enumerable.Range(0, _random.Chance(0.7) ? 3 : 5)];
        _wiped = [.. _servers.OrderBy(_ => _random.Below(1000)).Take((_servers.Length / 2) + 1)];
        _survivors = [.. _servers.Except(_wiped)];
        _world = new World<Message>(_random, _servers, CreateNode, ChannelKind.Fifo, trace);

        INode<Message> CreateNode(int server, IReadOnlyList<byte[]> records) =>
            createNode(
                new(
                    server,
                    _servers,
                    FirstId: _random.Between(1, long.MaxValue / 2),
                    Token: _random.Between(1, long.MaxValue / 2)
                ),
                records
            );
    }

    public static void Run(ulong seed, TextWriter? trace, FilesScenario.NodeFactory createNode) =>
        new FilesBootstrapScenario(seed, trace, createNode).Run();

    private void Run()
    {
        _world.RunWithoutFaults(TimeSpan.FromSeconds(1));
        if (_random.Chance(0.5))
        {
            RestartAll(); // The old cluster reaches a later epoch than the new one starts with.
        }

        var oldContents = WriteFile(_servers, "old");
        if (_random.Chance(0.5))
        {
            ReturnInTime();
        }
        else
        {
            ReturnTooLate();
        }

        Expect(_survivors, Read(), oldContents, NothingDiscarded);
    }

    /// <summary>Each survivor keeps running, or is back within two seconds.</summary>
    private void ReturnInTime()
    {
        Restart(_wiped, minSeconds: 0, maxSeconds: 0.5, losesDisk: true);
        Restart([.. _survivors.Where(_ => _random.Chance(0.7))], minSeconds: 0, maxSeconds: 2);
        _world.Run(TimeSpan.FromSeconds(1));
        Expect(_wiped, Create(), "NO QUORUM", NoClusterBesideHistory, seconds: 4.1);
    }

    /// <summary>The new history may be shorter or longer than the old one. Both begin with the same command.</summary>
    private void ReturnTooLate()
    {
        Restart(_wiped, minSeconds: 0, maxSeconds: 0.5, losesDisk: true);
        Restart(_survivors, minSeconds: 6, maxSeconds: 6.5);
        _world.Run(TimeSpan.FromSeconds(5.5));
        var newContents = WriteFile(_wiped, "new");
        _world.Run(TimeSpan.FromSeconds(1.5));
        if (_random.Chance(0.5))
        {
            RestartAll(); // The servers of both clusters hold elections at the same time.
        }

        Expect(_wiped, Read(), newContents, NothingDiscarded);
        Expect(_wiped, Create(), "ALREADY EXISTS", FilesScenario.Progress);
    }

    private void RestartAll()
    {
        Restart(_servers, minSeconds: 0, maxSeconds: 0.5);
        _world.Run(TimeSpan.FromSeconds(3));
    }

    private void Restart(int[] servers, double minSeconds, double maxSeconds, bool losesDisk = false)
    {
        foreach (var server in servers)
        {
            var downtime = _random.Between(TimeSpan.FromSeconds(minSeconds), TimeSpan.FromSeconds(maxSeconds));
            _world.Restart(server, downtime, losesDisk);
        }
    }

    /// <summary>Creates the file, appends a word a few times, and returns the contents.</summary>
    private string WriteFile(int[] cluster, string word)
    {
        var lineCount = (int)_random.Between(1, 4);
        Expect([cluster[0]], Create(), "CREATED", FilesScenario.Progress);
        for (var count = 0; count < lineCount; count++)
        {
            Expect([cluster[0]], new FileCommand("append", "log", word), "WROTE", FilesScenario.Progress);
        }

        return string.Concat(Enumerable.Repeat($"{word}\n", lineCount));
    }

    private void Expect(int[] servers, FileCommand command, string expected, string invariant, double seconds = 0.05)
    {
        var responses = new Dictionary<int, string>();
        foreach (var server in servers)
        {
            _world.Request(server, new ClientRequest(command), reply =>
                responses[server] = ((ClientResponse)reply).Text
            );
        }

        _world.Run(TimeSpan.FromSeconds(seconds));
        foreach (var server in servers)
        {
            var response = responses.GetValueOrDefault(server, "nothing");
            if (!response.Contains(expected, StringComparison.Ordinal))
            {
                throw new InvariantViolationException(
                    invariant,
                    $"Server {server} answered '{command}' with: {response}"
                );
            }
        }
    }

    private static FileCommand Create() => new("create", "log", "");

    private static FileCommand Read() => new("read", "log", "");
}
