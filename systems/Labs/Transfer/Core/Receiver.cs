using Ordo.Primitives;

namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>The server's side of all transfers. Lines that the original server also prints keep its spelling.</summary>
internal sealed class Receiver(IReceiverHost host, long maxFileSize)
{
    public const int BufferSize = 1024;
    public const int MaxWindow = 256;
    public const int MaxSessions = 256;

    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(3);
    public static readonly TimeSpan FinishedSessionLifetime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<ClientAddress, Session> _sessions = [];

    public void OnDatagram(Instant now, ClientAddress client, ReadOnlySpan<byte> datagram)
    {
        if (datagram.Length > BufferSize)
        {
            host.LogIgnored(client, $"It has {datagram.Length} bytes, but the limit with the header is {BufferSize}.");
            return;
        }

        // While a file is being stored, an acknowledgment would wrongly tell its client that the file is safe.
        var session = _sessions.GetValueOrDefault(client);
        if (session is { State: SessionState.Storing })
        {
            host.LogIgnored(client, "Its file is being flushed, and is acknowledged afterward.");
            return;
        }

        switch (MessageCodec.Decode(datagram))
        {
            case StartMessage start when session is not null && start == session.Start:
                OnRepeatedStart(now, session);
                break;
            case StartMessage start:
                RemoveSession(client);
                OnStart(now, client, start);
                break;
            case DataMessage data when session is not null:
                OnData(now, session, data);
                break;
            case DataMessage:
                host.LogIgnored(client, "This address has no session. Send a start message from the same port first.");
                break;
            default:
                host.LogIgnored(client, "It is neither 's | seqno | name | size' nor 'd | seqno | data'.");
                break;
        }
    }

    public void OnStored(Instant now, ClientAddress client)
    {
        var session = _sessions[client];
        session.State = SessionState.Finished;
        session.ExpiresAt = now + FinishedSessionLifetime;
        Send(session, session.HasData ? new DataAck(session.NextSequenceNumber) : CreateStartAck(session));
    }

    public void OnStoreFailed(ClientAddress client) => RemoveSession(client);

    public void RemoveExpiredSessions(Instant now)
    {
        foreach (var session in _sessions.Values.Where(session => session.ExpiresAt < now).ToList())
        {
            RemoveSession(session.Client);
            if (session.State == SessionState.Receiving)
            {
                host.Log($"Client was inactive for 3s, the session will be deleted {session.Client}");
            }
        }
    }

    private static StartAck CreateStartAck(Session session) =>
        new(session.NextSequenceNumber, BufferSize, session.Start.OffersWindow ? MaxWindow : null);

    private static void KeepAlive(Instant now, Session session)
    {
        if (session.State == SessionState.Receiving)
        {
            session.ExpiresAt = now + IdleTimeout;
        }
    }

    /// <summary>Responds with the delimiter that the client has started with.</summary>
    private void Send(Session session, Message ack) =>
        host.Send(session.Client, ack with { IsCompact = session.Start.IsCompact });

    private void OnStart(Instant now, ClientAddress client, StartMessage start)
    {
        host.Log($"starting message was recieved from client: {client}");
        host.Log($"File name is: {LineSanitizer.Sanitize(start.FileName)}");
        host.Log($" Total size is: {start.FileSize}");
        if (_sessions.Count >= MaxSessions)
        {
            EvictHalfOpenSession();
        }

        if (Validate(start) is { } error)
        {
            // The protocol has no error message, so the client only notices that no acknowledgment comes.
            host.Log($"Rejected the file of {client}. {error}");
            return;
        }

        if (!host.TryCreateFile(client, start.FileSize))
        {
            return;
        }

        var session = new Session(client, start) { ExpiresAt = now + IdleTimeout };
        _sessions.Add(client, session);
        AcknowledgeOrStore(session, CreateStartAck(session));
    }

    /// <summary>Removes the oldest session without data, so that a flood of start messages keeps nobody out.</summary>
    private void EvictHalfOpenSession()
    {
        var halfOpen = _sessions.Values.Where(session => session is { State: SessionState.Receiving, HasData: false });
        if (halfOpen.MinBy(session => session.ExpiresAt.Microseconds) is { } oldest)
        {
            RemoveSession(oldest.Client);
            host.LogIgnored(oldest.Client, $"No data has followed it, and the server has {MaxSessions} sessions.");
        }
    }

    private string? Validate(StartMessage start)
    {
        if (_sessions.Count >= MaxSessions)
        {
            return $"The server already has {MaxSessions} sessions.";
        }

        if (start.FileSize > maxFileSize)
        {
            return $"The file is larger than {maxFileSize} bytes. Use --max-size to raise the limit.";
        }

        return FileNames.Validate(start.FileName);
    }

    private void OnRepeatedStart(Instant now, Session session)
    {
        // After the first data, this is either a late duplicate or a new client on the same port. The new client must
        // not continue this file, so it gets no response until the session has expired.
        if (session.HasData)
        {
            host.LogIgnored(session.Client, "It repeats the start of a transfer that already has data.");
            return;
        }

        KeepAlive(now, session);
        Send(session, CreateStartAck(session));
    }

    private void OnData(Instant now, Session session, DataMessage data)
    {
        KeepAlive(now, session);
        var window = session.Start.OffersWindow ? MaxWindow : Sender.StopAndWaitWindow;
        var distance = data.SequenceNumber - session.NextSequenceNumber;
        if (distance < 0)
        {
            host.Log("Received duplicate");
        }

        if (distance < 0 || distance >= window || session.State == SessionState.Finished)
        {
            Send(session, new DataAck(session.NextSequenceNumber));
            return;
        }

        session.Buffered.TryAdd(data.SequenceNumber, data.Bytes);
        if (!TryAppendConsecutiveData(session))
        {
            RemoveSession(session.Client);
            return;
        }

        AcknowledgeOrStore(session, new DataAck(session.NextSequenceNumber, distance > 0 ? data.SequenceNumber : null));
    }

    private bool TryAppendConsecutiveData(Session session)
    {
        while (session.MissingBytes > 0 && session.Buffered.Remove(session.NextSequenceNumber, out var bytes))
        {
            var length = (int)Math.Min(bytes.Length, session.MissingBytes);
            if (length < bytes.Length)
            {
                host.Log($"Discarded the data of {session.Client} beyond its size of {session.Start.FileSize} bytes.");
            }

            if (!host.TryAppend(session.Client, bytes[..length]))
            {
                return false;
            }

            session.NextSequenceNumber++;
            session.ReceivedBytes += length;
            host.Log($"Size of the data sent until now: {session.ReceivedBytes}, file_size = {session.Start.FileSize}");
        }

        return true;
    }

    /// <summary>The message that completes a file is acknowledged later, by <see cref="OnStored"/>.</summary>
    private void AcknowledgeOrStore(Session session, Message ack)
    {
        if (session.MissingBytes > 0)
        {
            Send(session, ack);
            return;
        }

        session.State = SessionState.Storing;
        session.ExpiresAt = Instant.DistantFuture;
        host.BeginStore(session.Client, FileNames.StripDirectories(session.Start.FileName));
    }

    private void RemoveSession(ClientAddress client)
    {
        if (_sessions.Remove(client, out var session) && session.State == SessionState.Receiving)
        {
            host.DiscardFile(client);
        }
    }
}
