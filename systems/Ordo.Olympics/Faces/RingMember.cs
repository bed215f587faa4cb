using System.Globalization;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Ordo.Olympics.Machine;

namespace Ordo.Olympics.Faces;

/// <summary>
/// A server's part in the ring: it elects a leader with the others, and follows its clock (specs/s10 §7-8).
/// </summary>
/// <param name="load">How much it does now: whoever does least leads.</param>
internal sealed class RingMember(Registry registry, Func<int> load, GamesClock clock, Peers peers, Action<string> print)
{
    private const int ElectionEvery = 6; // Seconds.
    private const double ClockSpan = 10; // Seconds; how far clocks are apart at most that are right.

    private readonly Channel<IReadOnlyList<Candidate>> _elections = Channel.CreateBounded<IReadOnlyList<Candidate>>(
        new BoundedChannelOptions(16) { FullMode = BoundedChannelFullMode.DropOldest }
    );
    private bool _leads;
    private int _second;

    public bool Elects { get; init; } = true;
    public bool SetsClocks { get; init; } = true;

    /// <summary>Adds what other servers ask.</summary>
    public void AddTo(Dictionary<(string, int), Method> methods)
    {
        methods[("passElection", GetInterface.Any)] = words =>
        {
            var half = words.Length / 2;
            _elections.Writer.TryWrite([
                .. words.Take(half).Zip(words.Skip(half), (id, of) => new Candidate(id, (int)Number(of))),
            ]);
            return new([]);
        };
        methods[("coordinatorMessage", 1)] = async words =>
            registry.Read(all => all.Leader) == words[0]
            || await registry.SubmitAsync(new ServerChange.Elect(words[0])) is not null
                ? []
                : throw new RequestException($"No server with address {words[0]} found");
        methods[("getClock", 1)] = words => new(new JsonObject { ["clock"] = Text(clock.Report(Number(words[0]))) });
        methods[("setClock", 1)] = words =>
        {
            Set(Number(words[0]));
            return new([]);
        };
    }

    /// <summary>Does what there is to do every second.</summary>
    public async Task TickAsync(CancellationToken stop)
    {
        var leads = registry.Read(all => all.Leader) == registry.Self;
        if (leads && !_leads)
        {
            print($"I am the leader {registry.Self}");
        }

        _leads = leads;
        if (SetsClocks && leads)
        {
            await SetClocksAsync(stop);
        }

        if (Elects && ++_second % ElectionEvery == 0 && await registry.SubmitAsync(new ServerChange.Lock()) is not null)
        {
            _elections.Writer.TryWrite([]);
        }
    }

    /// <summary>Passes elections on until told to stop.</summary>
    public async Task PassAsync(CancellationToken stop)
    {
        await foreach (var message in _elections.Reader.ReadAllAsync(stop))
        {
            var (next, leader) = RingElection.Take(message, new Candidate(registry.Self, load()));
            if (leader is null)
            {
                await SendAsync(next, stop);
                continue;
            }

            await Task.WhenAll(
                registry.Ring.Select(server => peers.AskAsync(server.Address, $"coordinatorMessage/{leader.Id}", stop))
            );
        }
    }

    private static string Text(double number) => number.ToString("0.######", CultureInfo.InvariantCulture);

    private static double Number(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && Math.Abs(number) < 1e9
            ? number
            : throw new RequestException($"Invalid Request '{text}'");

    /// <summary>Sends an election to the next server of the ring that lives, which may be this one.</summary>
    private async Task SendAsync(IReadOnlyList<Candidate> message, CancellationToken stop)
    {
        var request = string.Join(
            '/',
            [
                "passElection",
                .. message.Select(candidate => candidate.Id),
                .. message.Select(candidate => $"{candidate.Load}"),
            ]
        );
        foreach (var next in RingElection.Behind(registry.Self, [.. registry.Ring.Select(server => server.Address)]))
        {
            if (await peers.AskAsync(next, request, stop) is not null)
            {
                return;
            }
        }
    }

    private async Task SetClocksAsync(CancellationToken stop)
    {
        var offset = clock.Offset;
        var others = registry.Ring.Where(server => server.Address != registry.Self);
        var asked = await Task.WhenAll(
            others.Select(async server =>
                (server.Address, Answer: await peers.AskAsync(server.Address, $"getClock/{Text(offset)}", stop))
            )
        );
        var heard = asked
            .Select(other =>
                (
                    other.Address,
                    Clock: double.TryParse($"{other.Answer?["clock"]}", CultureInfo.InvariantCulture, out var clock)
                        ? clock
                        : double.NaN
                )
            )
            .Where(other => double.IsFinite(other.Clock))
            .ToList();
        clock.Report(offset);
        var average = BerkeleyClocks.Average([0, .. heard.Select(other => other.Clock)], ClockSpan);
        await Task.WhenAll(heard.Select(other => peers.AskAsync(other.Address, $"setClock/{Text(average)}", stop)));
        Set(average);
        if (Math.Abs(average) > 0.001)
        {
            print($"All slaves changed with offset {Text(average)}");
        }
    }

    private void Set(double average)
    {
        var before = clock.Offset;
        if (clock.Adjust(average) is var now && Math.Abs(now - before) > 0.001)
        {
            print($"Setting new time offset of {registry.Self} = {Text(now)}");
        }
    }
}
