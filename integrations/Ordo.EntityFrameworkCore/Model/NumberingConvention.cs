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
    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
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
                throw new InvalidOperationException($"Cannot number {entityType.DisplayName()}. {problem}");
            }

            AvoidCascadesInDatabase(entityType);
        }
    }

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
}
