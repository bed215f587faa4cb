using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>Runs a member on Raft, over its own write-ahead log and its connections to its peers.</summary>
internal sealed class RaftBackendProvider : ILogBackendProvider
{
    public ILogBackendFactory Factory => RaftLogBackendFactory.Instance;

    public IReadOnlyList<string> Endpoints => [];

    public ILogBackendDriver StartDriver(LogBackendContext context, RecoveredState recovered) =>
        new Driver(context.StorageThread, context.PeerLinks);

    private sealed class Driver(StorageThread storageThread, PeerLinks peerLinks) : ILogBackendDriver
    {
        public void Execute(MemberEffects effects)
        {
            if (effects.RecordToPersist is { } record)
            {
                storageThread.EnqueueRecord(record);
            }

            peerLinks.Send(effects.MessagesToSend);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
