using System.Net;
using System.Threading.Channels;
using Ordo.Primitives;
using Ordo.Storage;
using Ordo.Systems.Labs.Transfer.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>Connects a <see cref="Receiver"/> to a socket, a clock and a directory, on one event loop.</summary>
internal sealed class TransferServer(
    DatagramSocket socket,
    string directory,
    long maxFileSize,
    Action<string> log,
    TimeProvider clock
) : IReceiverHost
{
    public const string ReadyLine = "Server is ready to recieve messages";

    private const int MaxQueuedEvents = 1024;

    private static readonly TimeSpan ExpiryCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Channel<Action<Receiver>> _events = Channel.CreateBounded<Action<Receiver>>(MaxQueuedEvents);
    private readonly Dictionary<ClientAddress, PartialFile> _files = [];
    private readonly List<Task> _storeTasks = [];
    private readonly RejectionLog _rejections = new(log, clock);
    private readonly long _startedAt = clock.GetTimestamp();

    private Instant Now => new Instant(0) + clock.GetElapsedTime(_startedAt);

    public async Task RunAsync(CancellationToken stop)
    {
        PosixDisk.CreateDirectory(directory, ownerOnly: false);
        foreach (var leftByCrash in PartialFile.FindAll(directory, socket.Address.Port))
        {
            File.Delete(leftByCrash);
        }

        log(ReadyLine);
        try
        {
            await TaskGroup.RunUntilAnyEndsAsync([HandleEventsAsync, ReceiveAsync, TickAsync], stop);
        }
        finally
        {
            _events.Writer.Complete();
            await Task.WhenAll(_storeTasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _files.Keys.ToList().ForEach(DiscardFile);
        }
    }

    public void Send(ClientAddress client, Message message) =>
        socket.Send(new IPEndPoint(IPAddress.Parse(client.Host), client.Port), message);

    public void Log(string line) => log(line);

    public void LogIgnored(ClientAddress client, string reason) =>
        _rejections.Report($"Ignored a message from {client}.", reason);

    public bool TryCreateFile(ClientAddress client, long size) =>
        TryUseDisk(client, () => _files.Add(client, new PartialFile(directory, socket.Address.Port, size)));

    public bool TryAppend(ClientAddress client, ReadOnlyMemory<byte> bytes) =>
        TryUseDisk(client, () => _files[client].Append(bytes.Span));

    /// <remarks>A flush can outlast the other clients' timeouts, so it does not run on the event loop.</remarks>
    public void BeginStore(ClientAddress client, string name)
    {
        var file = _files[client];
        _files.Remove(client);
        _storeTasks.RemoveAll(task => task.IsCompleted);
        _storeTasks.Add(Task.Run(() => StoreAsync(client, file, name)));
    }

    public void DiscardFile(ClientAddress client)
    {
        TryUseDisk(client, _files[client].Dispose);
        _files.Remove(client);
    }

    private async Task HandleEventsAsync(CancellationToken stop)
    {
        var receiver = new Receiver(this, maxFileSize);
        await foreach (var handle in _events.Reader.ReadAllAsync(stop))
        {
            handle(receiver);
        }
    }

    private async Task ReceiveAsync(CancellationToken stop)
    {
        while (true)
        {
            var datagram = await socket.ReceiveAsync(stop);
            var client = new ClientAddress($"{datagram.RemoteEndPoint.Address}", datagram.RemoteEndPoint.Port);
            await _events.Writer.WriteAsync(receiver => receiver.OnDatagram(Now, client, datagram.Buffer), stop);
        }
    }

    private async Task TickAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(ExpiryCheckInterval, clock);
        while (await timer.WaitForNextTickAsync(stop))
        {
            // The time is read before queuing, so that a backlog does not make active clients look idle.
            var now = Now;
            await _events.Writer.WriteAsync(receiver => receiver.RemoveExpiredSessions(now), stop);
        }
    }

    private async Task StoreAsync(ClientAddress client, PartialFile file, string name)
    {
        var storedName = name;
        var isStored = TryUseDisk(client, () => storedName = file.Store(name));
        TryUseDisk(client, file.Dispose);
        if (isStored)
        {
            log($"File download complete: {storedName}");
            await _events.Writer.WriteAsync(receiver => receiver.OnStored(Now, client));
        }
        else
        {
            await _events.Writer.WriteAsync(receiver => receiver.OnStoreFailed(client));
        }
    }

    /// <summary>Runs a file operation. An error ends only the transfer of that client.</summary>
    private bool TryUseDisk(ClientAddress client, Action operation)
    {
        try
        {
            operation();
            return true;
        }
        // .NET throws an ArgumentException if a file outgrows the limit of its file system.
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            log($"Failed to store the file of {client}. {failure.Message}");
            return false;
        }
    }
}
