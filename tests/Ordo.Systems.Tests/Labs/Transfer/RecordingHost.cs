using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Tests.Labs.Transfer;

/// <summary>Keeps a receiver's effects in memory.</summary>
internal sealed class RecordingHost : IReceiverHost
{
    private readonly List<Message> _sent = [];

    public Dictionary<ClientAddress, List<byte>> PartialFiles { get; } = [];

    public List<(string Name, byte[] Content)> CompleteFiles { get; } = [];

    public string? LastIgnoreReason { get; private set; }

    public bool IsDiskFull { get; set; }

    public List<Message> DrainSent()
    {
        var messages = _sent.ToList();
        _sent.Clear();
        return messages;
    }

    public void Send(ClientAddress client, Message message) => _sent.Add(message);

    public void Log(string line) => Assert.DoesNotContain(line, char.IsControl);

    public void LogIgnored(ClientAddress client, string reason) => LastIgnoreReason = reason;

    public bool TryCreateFile(ClientAddress client, long size)
    {
        PartialFiles.Add(client, []);
        return true;
    }

    public bool TryAppend(ClientAddress client, ReadOnlyMemory<byte> bytes)
    {
        PartialFiles[client].AddRange(bytes.Span);
        return !IsDiskFull;
    }

    public void BeginStore(ClientAddress client, string name)
    {
        CompleteFiles.Add((name, PartialFiles[client].ToArray()));
        PartialFiles.Remove(client);
    }

    public void DiscardFile(ClientAddress client) => Assert.True(PartialFiles.Remove(client));
}
