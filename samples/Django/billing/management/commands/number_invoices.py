from django.core.management.base import BaseCommand, CommandError
from ordo_client import OrdoError, OrdoRejectedError

from billing.models import Invoice
from billing.numbering import assign_number


class Command(BaseCommand):
    help = "Numbers the invoices that a crash or an outage has left without a number. Run it periodically."

    def handle(self, *args, **options):
        rejected_count = 0
        for invoice in Invoice.objects.filter(number=None).order_by("pk"):
            try:
                assign_number(invoice)
                self.stdout.write(f"Invoice {invoice.pk} is {invoice.number}.")
            except OrdoRejectedError as error:
                # One invoice, such as one in a closed period, must not hold up the others.
                self.stderr.write(f"Invoice {invoice.pk} was rejected. {error}")
                rejected_count += 1
            except OrdoError as error:
                raise CommandError(f"{error} Run this command again later.") from error
        if rejected_count > 0:
            raise CommandError(f"Ordo rejected {rejected_count} of the invoices.")
