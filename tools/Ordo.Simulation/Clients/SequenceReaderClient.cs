namespace Ordo.Simulation;

/// <summary>
/// A client that reads sequences, mostly with linearizable reads. It prefers the member that the latest fault affected,
/// because that member is the most likely to return stale data.
/// </summary>
internal sealed class SequenceReaderClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest()
    {
        var target =
            World.FaultScheduler.LatestFaultTargetId is { } faultTarget && Random.NextBool(0.6)
                ? World.GetHost(faultTarget)
                : PickHost();
        new SequenceReadAttempt(
            World,
            target,
            PickSequenceName(),
            isLocal: Random.NextBool(0.2),
            ScheduleNextRequest
        ).Start(PickRequestTimeout());
    }
}
