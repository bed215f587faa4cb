using Microsoft.Extensions.Logging;

namespace Ordo.Client.Connections;

/// <summary>Owns the current connection of a client, and its connections to other members.</summary>
internal sealed partial class OpenConnections(KnownMembers members, ILogger logger, CancellationToken closingToken)
{
    private readonly Lock _lock = new();

    /// <summary>
    /// The connections to the members that the client has asked for their status, or has moved away from. They stay
    /// open, because calls such as subscriptions may still use them, and because the next question then needs no
    /// handshake. There is at most one for each address, and none for that of the current connection.
    /// </summary>
    private readonly Dictionary<Uri, MemberConnection> _otherConnections = [];

    private volatile MemberConnection? _currentConnection;

    /// <summary>The connection that new calls use, or null while there is none.</summary>
    public MemberConnection? Current
    {
        get => _currentConnection;
        set
        {
            lock (_lock)
            {
                _currentConnection = value;
            }
        }
    }

    public MemberConnection? Find(Uri address)
    {
        lock (_lock)
        {
            return _currentConnection?.Address == address
                ? _currentConnection
                : _otherConnections.GetValueOrDefault(address);
        }
    }

    /// <summary>Keeps another connection, unless its member already has one or the client is closing.</summary>
    public bool TryAddOther(MemberConnection connection)
    {
        lock (_lock)
        {
            if (closingToken.IsCancellationRequested || Find(connection.Address) is not null)
            {
                return false;
            }

            _otherConnections.Add(connection.Address, connection);
            return true;
        }
    }

    /// <summary>Exchanges two connections, unless one of them has been closed or replaced in the meantime.</summary>
    public bool TryMove(MemberConnection from, MemberConnection to)
    {
        lock (_lock)
        {
            if (_currentConnection != from || _otherConnections.GetValueOrDefault(to.Address) != to)
            {
                return false;
            }

            _otherConnections.Remove(to.Address);
            _otherConnections[from.Address] = from;
            _currentConnection = to;
            return true;
        }
    }

    /// <summary>Closes a failed connection. Further reports about the same connection are ignored.</summary>
    public void Disconnect(MemberConnection connection, string reason)
    {
        var wasOpen = connection.IsExtra ? !connection.Channel.IsClosed : TryRemove(connection, reason);
        if (wasOpen)
        {
            LogConnectionLost(MemberAddress.Format(connection.Address), reason);
            connection.Channel.Abort(reason);
        }
    }

    public void CloseOther(Uri address)
    {
        MemberConnection? other;
        lock (_lock)
        {
            _otherConnections.Remove(address, out other);
        }

        other?.Channel.Dispose();
    }

    public void CloseAll()
    {
        List<MemberConnection?> connections;
        lock (_lock)
        {
            connections = [_currentConnection, .. _otherConnections.Values];
            _otherConnections.Clear();
            _currentConnection = null;
        }

        connections.ForEach(connection => connection?.Channel.Dispose());
    }

    private bool TryRemove(MemberConnection connection, string reason)
    {
        lock (_lock)
        {
            var isCurrent = _currentConnection == connection;
            if (!isCurrent && _otherConnections.GetValueOrDefault(connection.Address) != connection)
            {
                return false;
            }

            // The backoff comes first, because a new attempt can start as soon as there is no current connection.
            members.RecordDisconnect(connection.Address, reason);
            if (isCurrent)
            {
                _currentConnection = null;
            }
            else
            {
                _otherConnections.Remove(connection.Address);
            }

            return true;
        }
    }

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "Disconnected from {Address}: {Reason}")]
    private partial void LogConnectionLost(string address, string reason);
}
