import { defineModule } from '#node/core/module.ts'
import { baseline } from '#node/core/sqlite/migrations.ts'
import { imagesModule } from '#node/shop/images/module.ts'
import { abandonHost, recordResults, rewriteProducts, scanRequests, startCopying } from './commands.ts'
import { ImageCopier } from './copier.ts'
import type { RemoteImagePorts } from './port.ts'
import { createRemoteImageService } from './remote-images.ts'
import { RemoteImageTable } from './table.ts'

/** Copies product images from other hosts into the cluster, in the background. */
export const remoteImagesModule = defineModule({
  name: 'remote-images',
  needs: [imagesModule],
  tables: { remote_images: 'voters', remote_image_uses: 'voters' },
  meta: { remote_images: 'voters' },
  migrations: {
    shop: baseline(
      { version: 2, readableSince: 2 },
      `CREATE TABLE remote_images (
        id INTEGER PRIMARY KEY,
        key TEXT NOT NULL UNIQUE,
        url TEXT NOT NULL,
        host TEXT NOT NULL,
        state TEXT NOT NULL DEFAULT 'pending',
        attempts INTEGER NOT NULL DEFAULT 0,
        due_ms INTEGER NOT NULL DEFAULT 0,
        copy TEXT,
        failure TEXT
      );
      CREATE INDEX remote_images_pending ON remote_images (host, due_ms) WHERE state = 'pending';
      CREATE INDEX remote_images_stored ON remote_images (id) WHERE state = 'stored';
      CREATE INDEX remote_images_failing ON remote_images (id) WHERE failure IS NOT NULL;
      CREATE TABLE remote_image_uses (
        handle TEXT NOT NULL,
        image INTEGER NOT NULL,
        is_stale INTEGER NOT NULL DEFAULT 0,
        PRIMARY KEY (handle, image)
      ) WITHOUT ROWID;
      CREATE INDEX remote_image_uses_by_image ON remote_image_uses (image, handle);
      CREATE INDEX remote_image_uses_stale ON remote_image_uses (handle) WHERE is_stale = 1;`,
    ),
  },
  triggers: [
    {
      after: 'INSERT ON catalog_history',
      run: `UPDATE remote_image_uses SET is_stale = 1 WHERE handle = NEW.handle`,
    },
  ],
  rows: (database) => ({ remoteImages: new RemoteImageTable(database) }),
  commands: [startCopying, scanRequests, recordResults, abandonHost, rewriteProducts],
  counters: {
    remote_image_attempts_total: 'Attempts to copy a remote image that this node made as primary.',
    remote_image_attempts_failed_total: 'Attempts to copy a remote image that failed.',
  },
  create: (core, { images }, { download, resizeImage }: RemoteImagePorts) => {
    core.metrics.collect(({ gauge }) => {
      const { pending, stored, failed } = core.shop.remoteImages.progress()
      gauge(
        'remote_images_pending',
        'Remote images that are still to be copied, on voters.',
        pending + stored,
      )
      gauge('remote_images_failed', 'Remote images that could not be copied, on voters.', failed)
    })
    const imageCopier = new ImageCopier({ ...core, images, download, resizeImage })
    return { remoteImages: createRemoteImageService(core), imageCopier }
  },
})
