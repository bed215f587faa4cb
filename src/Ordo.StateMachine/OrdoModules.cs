namespace Ordo.StateMachine;

/// <summary>The composition root of the state machine. This is the only place that lists the feature modules.</summary>
public static class OrdoModules
{
    /// <summary>
    /// The highest feature level that this build supports. Members exchange their levels when they connect.
    /// </summary>
    public const int MaxFeatureLevel = FeatureLevel.Second;

    /// <summary>The modules that Ordo uses in production.</summary>
    public static ModuleSet Default { get; } = new(MaxFeatureLevel, CreateModules);

    /// <remarks>
    /// Snapshot sections are written in the order of this list, so reordering the list changes the snapshot format. Add
    /// new modules at the end. A module must come after the modules that its records refer to.
    /// </remarks>
    private static StateModule[] CreateModules(ModuleServices services)
    {
        var sequences = new SequenceTable(services);
        var topics = new TopicTable(services);
        var leases = new LeaseTable(services);
        return
        [
            sequences,
            new RegisterTable(services, sequences),
            topics,
            leases,
            new LockTable(services, leases),
            new TreeModule(services, leases),
            new AuditModule(services, topics),
        ];
    }
}
