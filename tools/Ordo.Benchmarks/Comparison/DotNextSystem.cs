using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using DotNext.Net.Cluster.Consensus.Raft;
using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three processes that replicate a counter with dotNext's Raft, TCP transport and write-ahead log.</summary>
/// <remarks>
/// <para>
/// dotNext is a library without a client. This one puts all waiting requests into one log entry, and has one entry in
/// flight. The members are a JIT build, and have no sessions, permissions, quotas, key expiry or snapshots.
/// </para>
/// <para>
/// Version 6.12.2 has no durability settings, and always flushes on commit. However, strace shows that it does not wait
/// for a quorum to flush. The leader flushes before it responds, but a follower can acknowledge an entry before it has
/// written the entry to disk. That is a weaker guarantee than Ordo's.
/// </para>
/// </remarks>
internal sealed class DotNextSystem() : ComparedSystem("dotnext")
{
    private const int MaxBatchSize = 1024;

    private readonly List<ChildProcess> _members = [];
    private readonly TcpClient _connection = new() { NoDelay = true };
    private readonly Channel<Request> _requests = Channel.CreateUnbounded<Request>(new() { SingleReader = true });
    private Task _sending = Task.CompletedTask;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        var ports = Enumerable.Range(0, MemberCount).Select(_ => $"{TestPortAllocator.AllocateTcp()}").ToList();
        foreach (var port in ports)
        {
            string[] command = [DotNextMember.CommandName, Path.Combine(directory, port), port, .. ports];
            _members.Add(ChildProcess.Start(command, configureEnvironment: ChildRuntimeSettings.OptimizeWithoutDelay));
        }

        var leaderPort = Task.WhenAny(_members.Select(member => member.FirstOutputLineTask)).Unwrap();
        await _connection.ConnectAsync(
            IPAddress.Loopback,
            int.Parse(await leaderPort.WaitAsync(Eventually.DefaultTimeout, stop)),
            stop
        );
        _sending = SendBatchesAsync(_connection.GetStream());
        return typeof(RaftCluster).Assembly.GetName().Version!.ToString(fieldCount: 3);
    }

    public override Task<SendRequest?> PrepareAsync(Workload workload, string name, int callers, CancellationToken stop)
    {
        SendRequest? send = workload switch
        {
            Workload.Ids => _ => NextAsync(key: ""),
            Workload.Keyed => _ => NextAsync(NewKey()),
            _ => null,
        };
        return Task.FromResult(send);
    }

    public override async Task CleanUpAsync(Workload workload, string name, CancellationToken stop) =>
        await NextAsync(DotNextMember.ResetKey);

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage(_members.Select(member => member.ProcessId));

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_members.Select(member => member.KillAsync()));
        _members.ForEach(member => member.Dispose());
        _requests.Writer.Complete();
        await _sending;
        _connection.Dispose();
    }

    private ValueTask<long?> NextAsync(string key)
    {
        // Callers continue inline, so that their next requests are all part of the next batch.
        var request = new Request(key, new TaskCompletionSource<long?>());
        _requests.Writer.TryWrite(request);
        return new ValueTask<long?>(request.Id.Task);
    }

    private async Task SendBatchesAsync(NetworkStream stream)
    {
        using var reader = new StreamReader(stream, bufferSize: DotNextMember.BufferBytes);
        var batch = new List<Request>();
        while (await _requests.Reader.WaitToReadAsync())
        {
            batch.Clear();
            while (batch.Count < MaxBatchSize && _requests.Reader.TryRead(out var request))
            {
                batch.Add(request);
            }

            try
            {
                var keys = string.Join(',', batch.Select(request => request.Key));
                await stream.WriteAsync(Encoding.UTF8.GetBytes($"{keys}\n"));
                var ids = await reader.ReadLineAsync() ?? throw new EndOfStreamException();
                foreach (var (request, id) in batch.Zip(ids.Split(',')))
                {
                    request.Id.SetResult(long.Parse(id));
                }
            }
            catch (IOException failure)
            {
                var error = new CommandException($"The connection to dotNext's leader failed: {failure.Message}");
                batch.ForEach(request => request.Id.SetException(error));
            }
        }
    }

    private readonly record struct Request(string Key, TaskCompletionSource<long?> Id);
}
