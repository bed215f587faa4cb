using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;

namespace Ordo.EntityFrameworkCore;

/// <summary>Marks a new model as using Ordo. When it is complete, validates and protects its documents.</summary>
internal sealed class NumberingConvention
    : IConventionSetPlugin,
        IModelInitializedConvention,
        IModelFinalizingConvention
{
    private const int MaxStateLength = 8;

    /// <summary>A key has 36 characters and a separator.</summary>
    private const int MaxKeysLength = 37 * DocumentStore.BatchSize;

    public static InvalidOperationException CreateError(IReadOnlyEntityType type, string problem) =>
        new($"Cannot number {type.DisplayName()}. {problem}");

    public static string DescribeClash(string name) =>
        $"It already has a member named {name}, and HasOrdoNumber() adds a shadow property with that name. "
        + "Rename yours.";

    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        conventionSet.ModelFinalizingConventions.Insert(0, new BatchTableConvention());
        conventionSet.Add(this);
        return conventionSet;
    }

    public void ProcessModelInitialized(
        IConventionModelBuilder modelBuilder,
        IConventionContext<IConventionModelBuilder> context
    ) => modelBuilder.HasAnnotation(OrdoAnnotations.IsEnabled, value: true);

    public void ProcessModelFinalizing(
        IConventionModelBuilder modelBuilder,
        IConventionContext<IConventionModelBuilder> context
    )
    {
        modelBuilder.HasNoAnnotation(OrdoAnnotations.IsEnabled);
        foreach (var entityType in modelBuilder.Metadata.GetEntityTypes().Where(DocumentType.IsDeclaredBy))
        {
            if (FindProblem(entityType) is { } problem)
            {
                throw CreateError(entityType, problem);
            }

            AvoidCascadesInDatabase(entityType);
            SetLength(entityType, Columns.State, MaxStateLength);
            SetLength(entityType, Columns.Sequence, NumberingRecord.MaxNameLength);
            SetLength(entityType, Columns.Tenant, NumberingRecord.MaxNameLength);
            SetLength(entityType, Columns.Error, NumberingRecord.MaxErrorLength);
        }

        if (modelBuilder.Metadata.FindEntityType(typeof(NumberingBatch)) is { } batch)
        {
            SetLength(batch, nameof(NumberingBatch.Sequence), NumberingRecord.MaxNameLength);
            SetLength(batch, nameof(NumberingBatch.Keys), MaxKeysLength);
        }
    }

    /// <summary>This runs last, so that a limit for all strings of the model does not apply to these columns.</summary>
    private static void SetLength(IConventionEntityType type, string property, int length) =>
        ((IMutableProperty)type.GetProperty(property)).SetMaxLength(length);

    private static string? FindProblem(IConventionEntityType entityType)
    {
        if (entityType.HasSharedClrType || entityType.FindPrimaryKey() is null)
        {
            return "Use an entity type that has its own class and a primary key.";
        }

        if (entityType.GetAllBaseTypes().Any(DocumentType.IsDeclaredBy))
        {
            return "Its base type already has a number. Call HasOrdoNumber() only there, and choose the sequence of "
                + "each subclass in AddOrdoNumbering().";
        }

        var classes = entityType.GetDerivedTypesInclusive().Select(derived => derived.ClrType);
        var memberNames = classes.SelectMany(type => type.GetRuntimeProperties()).Select(property => property.Name);
        if (Columns.All.Intersect(memberNames).FirstOrDefault() is { } taken)
        {
            return DescribeClash(taken);
        }

        if (entityType.Model["Proxies:ChangeTracking"] is true)
        {
            return "Change-tracking proxies are not supported. Remove UseChangeTrackingProxies(). Lazy-loading "
                + "proxies work.";
        }

        // The checks of a save compare the document with its original values.
        if (entityType.GetChangeTrackingStrategy() == ChangeTrackingStrategy.ChangingAndChangedNotifications)
        {
            return "Its change tracking keeps no original values. Call modelBuilder.HasChangeTrackingStrategy() with "
                + $"{ChangeTrackingStrategy.ChangingAndChangedNotificationsWithOriginalValues}.";
        }

        var type = new DocumentType(entityType);
        var number = entityType.GetProperty(type.NumberProperty);
        if (!number.IsNullable || number.ValueGenerated != ValueGenerated.Never)
        {
            return $"{number.Name} is null until the commit, so it cannot be required, generated or part of a key.";
        }

        var readOnly = type
            .RegisteredProperties.Select(entityType.GetProperty)
            .FirstOrDefault(property => property.GetAfterSaveBehavior() != PropertySaveBehavior.Save);
        return readOnly is null
            ? null
            : $"{readOnly.Name} is updated after the commit, so it cannot be read-only, computed or part of a key.";
    }

    /// <summary>
    /// By convention, deleting a customer would make the database delete the customer's invoices unchecked. This leaves
    /// the cascade to the change tracker, unless the application has configured the relationship explicitly.
    /// </summary>
    private static void AvoidCascadesInDatabase(IConventionEntityType entityType)
    {
        foreach (var foreignKey in entityType.GetDerivedTypesInclusive().SelectMany(type => type.GetForeignKeys()))
        {
            if (foreignKey.DeleteBehavior == DeleteBehavior.Cascade && !foreignKey.IsBaseLinking())
            {
                foreignKey.Builder.OnDelete(DeleteBehavior.ClientCascade);
            }
        }
    }

    /// <summary>
    /// Adds the table of batches after <c>OnModelCreating</c>, but before EF Core completes the model.
    /// </summary>
    /// <remarks>
    /// Many applications loop over all entity types in that method, for example to add a required tenant column. The
    /// package could not fill such a column. The application can still configure the table explicitly.
    /// </remarks>
    private sealed class BatchTableConvention : IModelFinalizingConvention
    {
        public void ProcessModelFinalizing(
            IConventionModelBuilder modelBuilder,
            IConventionContext<IConventionModelBuilder> context
        )
        {
            if (!modelBuilder.Metadata.GetEntityTypes().Any(DocumentType.IsDeclaredBy))
            {
                return;
            }

            var batch = modelBuilder.Entity(typeof(NumberingBatch), fromDataAnnotation: true)!;
            batch.ToTable("OrdoBatches", fromDataAnnotation: true);
            batch.HasChangeTrackingStrategy(ChangeTrackingStrategy.Snapshot, fromDataAnnotation: true);
            batch.Property(typeof(string), nameof(NumberingBatch.Keys), fromDataAnnotation: true);
            var sequence = batch.Property(typeof(string), nameof(NumberingBatch.Sequence), fromDataAnnotation: true)!;
            batch.PrimaryKey([sequence.Metadata], fromDataAnnotation: true);
            var timestamp = batch.Property(typeof(long), nameof(NumberingBatch.Timestamp), fromDataAnnotation: true)!;
            ((IMutableProperty)timestamp.Metadata).IsConcurrencyToken = true;
        }
    }
}
