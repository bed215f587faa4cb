namespace Ordo.Simulation;

/// <summary>Reads sequences, mostly linearizably. It prefers the target of the latest fault.</summary>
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
