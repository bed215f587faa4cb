using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>Tracks which of the other servers are live, and prints the primary's connections and losses.</summary>
internal sealed class PeerTable(IdServerNodeSettings settings)
{
    /// <summary>The servers that failed to respond. A broadcast does not wait for them.</summary>
    private readonly HashSet<int> _downServers = [];

    /// <summary>The backups that have responded to this primary and have not been considered down since.</summary>
    private readonly HashSet<int> _connectedBackups = [];

    private bool _hasReportedAllBackupsConnected;

    public IEnumerable<int> LiveServers => settings.PeerNumbers.Where(server => !IsDown(server));

    public bool IsDown(int server) => _downServers.Contains(server);

    public void MarkLive(int server) => _downServers.Remove(server);

    public void MarkBackupConnected(int backup, Effects<Message> effects)
    {
        MarkLive(backup);
        if (_connectedBackups.Add(backup))
        {
            // "an connection" matches the original program's output.
            effects.Print($"Primary Server created an connection to server {backup}");
        }

        if (_connectedBackups.Count == settings.PeerNumbers.Count && !_hasReportedAllBackupsConnected)
        {
            _hasReportedAllBackupsConnected = true;
            effects.Print("Primary server got details of all other servers");
        }
    }

    public void MarkDown(int server, Effects<Message> effects)
    {
        _downServers.Add(server);
        if (_connectedBackups.Remove(server))
        {
            effects.Print($"Primary server lost its connection to server {server}");
        }
    }

    public void ForgetConnectedBackups()
    {
        _connectedBackups.Clear();
        _hasReportedAllBackupsConnected = false;
    }

    /// <summary>Sends a message to all other servers, even those that are considered down.</summary>
    public void SendToAll(Message message, Effects<Message> effects)
    {
        foreach (var peer in settings.PeerNumbers)
        {
            effects.Send(Address.ForNode(peer), message);
        }
    }
}
