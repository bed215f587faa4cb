using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that sends randomly generated commands of every kind, runs every kind of read on individual members, and
/// takes backups. The client sends each request once and does not check the result. Instead, the checkers verify the
/// commands that the cluster applied.
/// </summary>
internal sealed class RandomCommandClient(SimulationWorld world, int number, CommandGenerator generator)
    : SimulatedClient(world, number)
{
    private const int MaxRepeatedRequests = 3;

    /// <summary>The latest requests that fit in a batch, oldest first.</summary>
    private readonly Queue<GeneratedRequest> _recentSmallRequests = [];

    protected override void SendNextRequest()
    {
        if (Random.NextBool(0.005))
        {
            ReadMemberState(state => World.Backups.Add(new InMemoryBackup((OrdoState)state)), isLocal: false);
        }
        else if (Random.NextBool(0.2))
        {
            ReadMemberState(state => StateReads.PickRandom(Random).Run(state, Random), isLocal: Random.NextBool(0.5));
        }
        else
        {
            SendGeneratedRequest(
                generator.GenerateNextRequest(World.Checkers.SnapshotEquivalenceChecker!.NeverReloadedState)
            );
        }
    }

    private void SendGeneratedRequest(GeneratedRequest request)
    {
        var (command, session) = AddNeighbors(request);
        SendCommand(
            PickHost(),
            command,
            session,
            (_, _, entryResult) =>
            {
                var result = entryResult.ForRequest(command.RequestCount - 1);
                generator.RecordOpenedSession(request.Command, result);
                World.Counters.RequestsRejectedAsSuspended += result.Status == CommandStatus.SequenceSuspended ? 1 : 0;
                ScheduleNextRequest();
            },
            request.Principal
        );
    }

    /// <summary>Puts a small request into a batch, behind retries of its sender's recent requests.</summary>
    private BatchItem AddNeighbors(GeneratedRequest request)
    {
        var own = new BatchItem(request.Command, request.SessionRequestId);
        if (!World.Profile.HasBatches || !request.Command.FitsInBatch)
        {
            return own;
        }

        var retries = _recentSmallRequests
            .Where(recent => recent.Principal == request.Principal && Random.NextBool(0.5))
            .Select(recent => new BatchItem(recent.Command, recent.SessionRequestId))
            .ToList();
        _recentSmallRequests.Enqueue(request);
        if (_recentSmallRequests.Count > MaxRepeatedRequests)
        {
            _recentSmallRequests.Dequeue();
        }

        return retries.Count == 0 ? own : new BatchItem(new BatchCommand([.. retries, own]));
    }

    private void ReadMemberState(Action<IStateView> read, bool isLocal)
    {
        Action Run(IStateView state)
        {
            read(state);
            return ScheduleNextRequest;
        }

        new StateReadAttempt(World, PickHost(), Run, onFailed: ScheduleNextRequest, isLocal).Start(
            PickRequestTimeout()
        );
    }
}
