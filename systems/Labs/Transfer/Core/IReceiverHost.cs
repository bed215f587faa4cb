namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>Identifies a session. Its text is the one that the original server prints.</summary>
internal readonly record struct ClientAddress(string Host, int Port)
{
    public override string ToString() => $"('{Host}', {Port})";
}

/// <summary>Carries out the effects of a <see cref="Receiver"/>. A client has at most one partial file.</summary>
internal interface IReceiverHost
{
    void Send(ClientAddress client, Message message);

    void Log(string line);

    /// <summary>Logs why a message gets no response. The protocol has no way to tell the client.</summary>
    void LogIgnored(ClientAddress client, string reason);

    bool TryCreateFile(ClientAddress client, long size);

    bool TryAppend(ClientAddress client, ReadOnlyMemory<byte> bytes);

    /// <summary>
    /// Begins to make the file durable under its name. The host later calls <see cref="Receiver.OnStored"/> or
    /// <see cref="Receiver.OnStoreFailed"/>.
    /// </summary>
    void BeginStore(ClientAddress client, string name);

    void DiscardFile(ClientAddress client);
}
