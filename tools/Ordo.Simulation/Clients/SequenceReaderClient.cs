namespace Ordo.Simulation;

/// <summary>
/// Reads sequences, mostly linearizably, and more often than others at the member on which a fault is.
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
