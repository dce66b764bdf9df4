from django.test import TransactionTestCase

from replicas import catch_up

from .models import Note, create_note, create_note_corrected, find


# TestCase would roll back each test, so that nothing is replicated.
class NoteTests(TransactionTestCase):
    databases = {"default", "replica"}

    def setUp(self):
        # The replica needs the truncation after the previous test.
        catch_up()

    def test_create_note(self):
        """This test passes with one database, and fails with a replica that lags."""
        self.assertIsNotNone(create_note("hello"))

    def test_create_note_corrected(self):
        self.assertIsNotNone(create_note_corrected("hello"))

    def test_find_reads_a_fixture_from_the_replica(self):
        note = Note.objects.create(text="fixture")
        catch_up()
        self.assertEqual(find(note.pk).text, "fixture")
